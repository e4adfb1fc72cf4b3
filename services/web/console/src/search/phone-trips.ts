/** Finds the open trips of a phone number, whether it is the caller's or the passenger's. */
import { post, type Schemas } from '../../../shared/src/gateway/api';
import { useAccountSearch } from './accounts';
import { isPhone } from './text';
import { useTyped } from './typed';

const OPEN = 'SCHEDULED,REQUESTED,OFFERED,EN_ROUTE,ARRIVED,IN_PROGRESS';
const TRIPS_MAX = 50;

export function useOpenTripsOfPhone(typed: string, city: string): Schemas['OperatorTripView'][] {
  const text = isPhone(typed) ? typed.trim() : '';
  const accounts = useAccountSearch(text, city);
  const body = { text, text_riders: accounts.value?.riders.slice(0, 5).map(({ id }) => id) ?? [], city, state: OPEN, page_size: TRIPS_MAX };
  const found = useTyped(text && !accounts.isBusy ? JSON.stringify(body) : undefined, (signal) => post('/v1/operator/trip-search', body, { signal }), 0);
  return found.value?.trips ?? [];
}
