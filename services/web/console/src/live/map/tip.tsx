/** Says who is below the pointer: the name, plate and state of a driver, or where a rider waits. */
import { shownNow } from '../../parts/data/clock';
import { DriverName, PlaceName } from '../../parts/name';
import { needsAttention } from '../../trips/trouble';
import { Arrival } from '../arrival';
import type { LiveCity } from '../feed';
import { DriverStatus } from './legend';
import { pointed } from './pointed';
import { chosenTrip } from '../trip-of';

/** Nearer to the upper edge of the map, in pixels, the tip stands below its place. */
const TOP_PX = 110;

/** Screen readers get the same from the list and the details. */
export function Tip({ city }: { city: LiveCity }) {
  const target = pointed.value;
  if (!target?.tip) return null;
  const now = shownNow(city);
  const trip = chosenTrip(city, target);
  if (!target.driver && !trip) return null;
  const { x, y } = target.tip;
  return (
    <div class="map-tip" data-below={y < TOP_PX} style={{ left: `clamp(8rem, ${x}px, 100% - 8rem)`, top: `${y}px` }} aria-hidden="true">
      <b translate={false}>{target.driver ? <DriverName id={target.driver} /> : <PlaceName city={city.city} at={trip?.pickup} place={trip?.pickup_place} />}</b>
      {target.driver ? <DriverStatus city={city} id={target.driver} /> : trip && <span>{needsAttention(trip, now).text}</span>}
      {trip && <Arrival city={city} trip={trip.id} />}
    </div>
  );
}
