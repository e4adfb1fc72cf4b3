/** What the map shows of a running trip: the whole ride during the search, then the way that the car still has to drive. */
import { useMemo } from 'preact/hooks';
import type { City, Place } from '../../../shared/src/gateway/cities';
import { frameAround, lineAhead } from '../../../shared/src/places/line-ahead';
import type { MapProps, Mark } from '../../../shared/src/map/map-view';
import { endMarks, rideMarks, stopMarks, useRoute, useRouteAhead } from '../../../shared/src/places/route';
import { isSearching, type Trip } from './rides';

type Car = Place & { heading_deg: number };

/** `meeting` is where the car stops for the pickup. `oldLabel` marks a position that is old. */
export function useTripMap(city: City, trip: Trip, car: Car | null | undefined, oldLabel: string | undefined): Omit<MapProps, 'city'> & { meeting: Place | undefined } {
  const { pickup, stops, dropoff } = trip;
  const isRiding = trip.state === 'IN_PROGRESS';
  const ride = useRoute(city.id, pickup, dropoff, stops);
  const stopsAhead = stops.slice(trip.reached_stops);
  const followsRide = isRiding && (!car || stopsAhead.length > 0);
  const isDriving = trip.state === 'EN_ROUTE' || (isRiding && !followsRide);
  const ahead = useRouteAhead(city.id, isDriving ? car : undefined, isRiding ? dropoff : pickup);
  const rest = useMemo(() => (followsRide ? ((car && lineAhead(ride.line, car)) ?? ride.line) : undefined), [followsRide, car, ride.line]);
  const line = rest ?? ahead;
  const meeting = ride.line[0] ?? (isRiding ? undefined : ahead.at(-1));
  if (isSearching(trip)) return { ...ride, marks: rideMarks(trip, ride.line), meeting };
  const marks: Mark[] = isRiding ? [...stopMarks(stops), ...endMarks('dropoff', dropoff, ride.line.at(-1))] : endMarks('pickup', pickup, meeting);
  if (car) marks.push({ id: 'car', at: car, look: 'car', headingDeg: car.heading_deg, isOld: !!oldLabel, label: oldLabel ?? '' });
  return { marks, line, show: frameAround([isRiding ? dropoff : pickup, car, ...line]), meeting };
}
