/** Text messages and e-mails to the rider have the language of the app. */
import { effect, untracked } from '@preact/signals';
import { get, put } from '../../shared/src/gateway/api';
import { language, type Language } from '../../shared/src/locale/texts';

/** A choice on another device counts until the rider chooses here. */
async function tell(shown: Language, isChosen: boolean): Promise<void> {
  const { languages, email_confirmed: _, ...known } = await get('/v1/preferences');
  const isKnown = known.language === shown || (!!known.language && !isChosen);
  if (!isKnown && languages.includes(shown)) await put('/v1/preferences', { ...known, language: shown });
}

/** Sends the language of the app to the gateway, now and after each change, until the returned function is called. */
export function followLanguage(): () => void {
  const first = language.peek();
  let isChosen = false;
  let last: Promise<unknown> = Promise.resolve();
  return effect(() => {
    const shown = language.value;
    isChosen ||= shown !== first;
    const chosen = isChosen;
    // A gateway without the notification service sends no messages.
    untracked(() => (last = last.then(() => tell(shown, chosen)).catch(() => undefined)));
  });
}
