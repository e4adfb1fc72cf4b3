/** The two times of an open trip: when its driver is expected, and how long its rider has waited. Both follow the live map. */
import { duration } from '../../../shared/src/locale/format';
import { shownNow } from '../parts/data/clock';
import { t } from '../locale/language';
import { needsAttention, waitedMs } from '../trips/trouble';
import { expectedArrival, type Expected } from './expected';
import type { LiveCity } from './feed';
import './arrival.css';

interface Props {
  city: LiveCity;
  /** The id of the trip. */
  trip: string;
}

export function arrivalText({ time, left, isOfRide }: Expected): string {
  return isOfRide ? t(`At the destination ${time} (${left})`, `Am Ziel ${time} (${left})`) : t(`Arrives ${time} (${left})`, `Ankunft ${time} (${left})`);
}

/** `Arrives 15:11 (6 min)`, or only `15:11 (6 min)` below a heading that says what it is. */
export function Arrival({ city, trip, isShort = false }: Props & { isShort?: boolean }) {
  const expected = expectedArrival(city.trips.get(trip), shownNow(city), city.city.time_zone);
  if (!expected) return null;
  return <span class="arrival">{isShort ? `${expected.time} (${expected.left})` : arrivalText(expected)}</span>;
}

/** `waits 0:39`, until the rider is in the car. */
export function Waited({ city, trip: id }: Props) {
  const now = shownNow(city);
  const trip = city.trips.get(id);
  const waited = trip && waitedMs(trip, now);
  if (!trip || waited === undefined) return null;
  return (
    <span class="waited" data-level={needsAttention(trip, now).level}>
      {t(`waits ${duration(waited)}`, `wartet ${duration(waited)}`)}
    </span>
  );
}
