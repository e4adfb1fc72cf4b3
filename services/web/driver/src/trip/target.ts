/** Where the driver goes next. The server sees a stop as left once the car has moved on; the driver's tap comes earlier, and is stored here. */
import { signal } from '@preact/signals';
import { remember, remembered } from '../../../shared/src/account/account';
import type { ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { Place } from '../../../shared/src/gateway/cities';
import type { Trip } from '../shift/shift';

const KEY = 'stops';
const done = signal(remembered<{ trip: string; count: number; quoted?: number }>(KEY));

export interface Target {
  /** None for an open order. */
  at: Place | null;
  chosen: ChosenPlace | null;
}

export function stopsLeft(trip: Trip): Trip['stops'] {
  const tapped = done.value?.trip === trip.id && (done.value.quoted ?? trip.stops.length) === trip.stops.length ? done.value.count : 0;
  return trip.stops.slice(Math.max(tapped, trip.reached_stops - (trip.is_at_stop ? 1 : 0)));
}

export function leaveStop(trip: Trip): void {
  done.value = { trip: trip.id, count: trip.stops.length - stopsLeft(trip).length + 1, quoted: trip.stops.length };
  remember(KEY, done.value);
}

export function targetOf(trip: Trip): Target {
  if (trip.state !== 'IN_PROGRESS') return { at: trip.pickup, chosen: trip.pickup_place };
  const [stop] = stopsLeft(trip);
  return stop ? { at: stop, chosen: stop.place } : { at: trip.dropoff, chosen: trip.dropoff_place };
}
