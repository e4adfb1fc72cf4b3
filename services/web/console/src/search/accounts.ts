/** Finds riders and drivers by name, phone number or plate. The text is sent in a request's body, so it is in no address and in no log. */
import { post, type Schemas } from '../../../shared/src/gateway/api';
import { isSearchable, TEXT_MAX } from './text';
import { useTyped, type Typed } from './typed';

export type FoundAccount = Schemas['FoundAccount'];
export type FoundAccounts = Schemas['FoundAccounts'];

/** Has no value while the text is too short. */
export function useAccountSearch(typed: string, city: string): Typed<FoundAccounts> {
  const text = typed.trim().slice(0, TEXT_MAX);
  return useTyped(isSearchable(text) ? `${city} ${text}` : undefined, (signal) => post('/v1/operator/accounts/search', { text, city }, { signal }));
}
