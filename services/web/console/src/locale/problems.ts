/**
 * What to tell an operator about an error. The API answers in English, so German has its own sentences for the usual reasons. They are
 * loaded only for people who read German. The file of a further language has them under the reasons.
 */
import { signal } from '@preact/signals';
import { ApiError } from '../../../shared/src/gateway/api';
import { catalog } from '../../../shared/src/locale/texts';
import { isGerman } from './language';

const german = signal<Record<string, string>>({});
if (isGerman) void import('./problems-german').then((known) => (german.value = known.PROBLEMS));

/** A detail of the API as a sentence. The name of a field at its beginning stays as it is. */
function sentence(detail: string): string {
  const text = /^[a-z]+[ ,]/.test(detail) ? detail.charAt(0).toUpperCase() + detail.slice(1) : detail;
  return /[.!?:]$/.test(text) ? text : `${text}.`;
}

export function problemText(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error);
  if (!(error instanceof ApiError)) return text;
  const known = german.value[error.reason] ?? catalog.value?.[error.reason];
  if (typeof known === 'string' && known) return known;
  return isGerman ? `Das hat nicht geklappt: ${text}` : sentence(text);
}
