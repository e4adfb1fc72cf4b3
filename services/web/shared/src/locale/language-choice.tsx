/** Switches between the languages of the app. */
import { chooseLanguage, language, LANGUAGES } from './texts';

export function LanguageChoice() {
  return (
    <div class="languages" role="group" aria-label="Language / Sprache">
      {Object.entries(LANGUAGES).map(([code, name]) => (
        <button key={code} type="button" lang={code} aria-pressed={language.value === code} onClick={() => chooseLanguage(code)}>
          {name}
        </button>
      ))}
    </div>
  );
}
