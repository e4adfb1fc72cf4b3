/** The passenger of a booked trip is ready, so the search for a driver begins. */
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';

/** The trip service refuses it earlier, so that a ride of another day does not begin by mistake. */
const EARLIEST_MS = 12 * 3_600_000;

export const READY = t('Passenger is ready', 'Fahrgast ist bereit');

export function canBeCalled({ state, pickup_at: at }: Pick<Schemas['OperatorTripView'], 'state'> & { pickup_at?: string | null }, now: number): boolean {
  return state === 'SCHEDULED' && !!at && Date.parse(at) - now <= EARLIEST_MS;
}

/** Returns what to tell the operator. */
export async function callTrip(id: string): Promise<string> {
  await post('/v1/operator/trips/{id}/ready', undefined, { id });
  return t('Searching for a driver.', 'Die Suche nach einem Fahrer hat begonnen.');
}
