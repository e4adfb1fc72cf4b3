/** Whether a trip has its driver from an operator. Dispatch does not know of that: its last decision is about another driver. */
import type { Schemas } from '../../../shared/src/gateway/api';

type TripEvent = Schemas['EventView'];

/** The events that give a trip to a driver, or take it from them. */
const CHANGES = new Set(['OfferMade', 'OfferDeclined', 'OfferExpired', 'TripExchanged', 'TripReleased', 'TripMoved']);

/** The event with the operator's reason, as long as their choice holds. */
export function operatorsChoice(events: readonly TripEvent[]): TripEvent | undefined {
  const last = events.findLast(({ kind }) => CHANGES.has(kind));
  return last?.kind === 'OfferMade' && last.operator ? last : undefined;
}
