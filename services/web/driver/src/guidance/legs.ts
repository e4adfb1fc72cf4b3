/** The legs of a trip that the driver still has to drive: to the pickup, to each stop, and to the destination. */
import type { Place } from '../../../shared/src/gateway/cities';
import type { Trip } from '../shift/shift';
import { stopsLeft } from '../trip/target';
import type { Goal } from './instructions';

export interface Leg {
  /** Changes with either end. A round trip can reach the same place on two legs. */
  key: string;
  /** None for the leg to the pickup. */
  from: Place | undefined;
  to: Place;
  goal: Goal;
}

export const pointText = ({ lat, lon }: Place): string => `${lat.toFixed(6)},${lon.toFixed(6)}`;

/** `current` is missing while the driver waits at the pickup, and during a ride without a destination. */
export function legsLeft(trip: Trip): { current: Leg | undefined; later: Leg[] } {
  const places = [trip.pickup, ...trip.stops, trip.dropoff];
  const passed = trip.state === 'EN_ROUTE' ? 0 : 1 + trip.stops.length - stopsLeft(trip).length;
  const legs = places.flatMap((to, index): Leg[] => {
    if (!to || index < passed) return [];
    const from = places[index - 1] ?? undefined;
    const goal = index === 0 ? 'pickup' : index <= trip.stops.length ? 'stop' : 'destination';
    return [{ key: [trip.id, from && pointText(from), pointText(to)].join(' '), from, to, goal }];
  });
  return trip.state === 'ARRIVED' ? { current: undefined, later: legs } : { current: legs[0], later: legs.slice(1) };
}
