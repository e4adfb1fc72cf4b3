/** The name of a driver, a rider or a place, with a grey bar while it loads. */
import type { ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { City } from '../live/feed';
import { Skeleton } from './layout';
import { chosenOrAddress, driverName, LOADING, riderName } from './data/names';

/** A text of `names.ts`, or a bar in its place. */
export function Named({ text }: { text: string | undefined }) {
  return text === LOADING ? <Skeleton /> : <>{text}</>;
}

export function DriverName({ id }: { id: string }) {
  return <Named text={driverName(id)} />;
}

/** `known` is the name that came with a trip, which saves the request. */
export function RiderName({ id, known }: { id: string; known?: string | null | undefined }) {
  return <Named text={known || riderName(id)} />;
}

export function PlaceName({ city, at, place }: { city: City; at: { lat: number; lon: number } | null | undefined; place?: ChosenPlace | null | undefined }) {
  return <Named text={chosenOrAddress(city, at, place)} />;
}
