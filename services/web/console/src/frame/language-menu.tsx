/** Chooses the language of the console: with a button while there is only one other, and otherwise from a list. */
import { chooseLanguage, language, LANGUAGES } from '../../../shared/src/locale/texts';
import { t } from '../locale/language';
import './language-menu.css';

export function LanguageMenu() {
  const [other, ...more] = Object.entries(LANGUAGES).filter(([code]) => code !== language.value);
  if (!other || more.length > 0) return <LanguageList />;
  const [code, name] = other;
  return (
    <button type="button" class="quiet icon" lang={code} title={name} aria-label={`${code.toUpperCase()}, ${name}`} onClick={() => chooseLanguage(code)}>
      {code.toUpperCase()}
    </button>
  );
}

function LanguageList() {
  return (
    <span class="language-menu" title={t('Language', 'Sprache')}>
      <span aria-hidden="true">{language.value.toUpperCase()}</span>
      <select aria-label={t('Language', 'Sprache')} value={language.value} onChange={(event) => chooseLanguage(event.currentTarget.value)}>
        {Object.entries(LANGUAGES).map(([code, name]) => (
          <option key={code} value={code} lang={code}>
            {name}
          </option>
        ))}
      </select>
    </span>
  );
}
