/** Beside the map: who waits longest and why, the other riders who are not in a car yet, and what has just happened. */
import { useEffect } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { placeTitle } from '../../../shared/src/places/chosen-place';
import { shownNow } from '../parts/data/clock';
import { t } from '../locale/language';
import { DriverName, Named } from '../parts/name';
import { placeOf } from '../parts/data/names';
import { isWaiting, needsAttention, waitedFor, waitingTrips } from '../trips/trouble';
import { arrivalText } from './arrival';
import { Events } from './events';
import { expectedArrival } from './expected';
import type { LiveCity, LiveTrip } from './feed';
import { pointed, stopPointingAt } from './map/pointed';
import { WhyWaiting } from './why-waiting';
import './side.css';

export { EVENTS } from './events';

/** Longer lists are on the page with all trips. */
const ROWS_MAX = 7;

export function Side({ city }: { city: LiveCity }) {
  const now = shownNow(city);
  const waiting = waitingTrips(city);
  const [longest, ...others] = waiting;
  const withoutDriver = waiting.filter(isWaiting);
  const rows = others.slice(0, ROWS_MAX);
  // Riders without a driver need help sooner, so those further down the list are shown, too.
  const later = others.slice(ROWS_MAX).filter(isWaiting).slice(0, ROWS_MAX);
  return (
    <aside class="side" id="map-list" aria-label={t('Riders and events', 'Fahrgäste und Ereignisse')}>
      <dl class="figures">
        <Figure name={t('waiting', 'warten')} value={String(waiting.length)} />
        <Figure name={t('unassigned', 'ohne Fahrer')} value={String(withoutDriver.length)} />
        <Figure name={t('longest wait', 'am längsten')} value={longest ? waitedFor(longest, now) : '–'} level={longest ? needsAttention(longest, now).level : 0} />
      </dl>
      <div class="lists">
        {longest ? <Longest city={city} trip={longest} now={now} /> : <NobodyWaits city={city} />}
        {rows.length > 0 && (
          <section>
            <h2>{t('Also waiting', 'Außerdem warten')}</h2>
            <ul>
              {[...rows, ...later].map((trip) => (
                <li key={trip.id}>
                  <WaitingRow city={city} trip={trip} now={now} />
                </li>
              ))}
            </ul>
            {others.length > rows.length + later.length && (
              <a class="more" href="/console/trips">
                {t(`All ${waiting.length} waiting riders`, `Alle ${waiting.length} wartenden Fahrgäste`)}
              </a>
            )}
          </section>
        )}
        <section>
          <h2>{t('Recent events', 'Letzte Ereignisse')}</h2>
          <Events city={city} />
        </section>
      </div>
    </aside>
  );
}

function Figure({ name, value, level = 0 }: { name: string; value: string; level?: number }) {
  return (
    <div data-level={level}>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  );
}

function NobodyWaits({ city }: { city: LiveCity }) {
  const isKnown = city.version.value > 0 && !city.unavailable.value.includes('trip');
  return <p class="empty">{isKnown ? t('Nobody is waiting.', 'Niemand wartet.') : t('Loading…', 'Wird geladen…')}</p>;
}

interface RowProps {
  city: LiveCity;
  trip: LiveTrip;
  now: number;
}

/** The rider who needs help first, with the reason or with their driver. */
function Longest({ city, trip, now }: RowProps) {
  return (
    <section class="longest" data-level={needsAttention(trip, now).level}>
      <h2>{t('Longest wait', 'Längste Wartezeit')}</h2>
      <WaitingRow city={city} trip={trip} now={now} />
      {isWaiting(trip) && !city.isPast && <WhyWaiting trip={trip} />}
      {trip.driver && (
        <p class="why">
          <b>{t('Driver:', 'Fahrer:')}</b> <DriverName id={trip.driver} />
        </p>
      )}
    </section>
  );
}

/** How long and where a rider waits, and when their car comes or what is done about it. */
function WaitingRow({ city, trip, now }: RowProps) {
  const attention = needsAttention(trip, now);
  const expected = expectedArrival(trip, now, city.city.time_zone);
  const point = () => (pointed.value = { trip: trip.id });
  const leave = () => stopPointingAt(trip.id);
  // A row that leaves the list gets no event for it.
  useEffect(() => () => stopPointingAt(trip.id), [trip.id]);
  return (
    <button
      class="row"
      data-row
      data-level={attention.level}
      aria-pressed={query.value.get('trip') === trip.id}
      onClick={() => setQuery({ trip: trip.id, driver: undefined })}
      onMouseEnter={point}
      onMouseLeave={leave}
      onFocus={point}
      onBlur={leave}
    >
      <b class="wait">{waitedFor(trip, now)}</b>
      <span class="place">
        <Named text={placeTitle(trip.pickup_place) ?? placeOf(city.city, trip.pickup)} />
      </span>
      <span class="hint">{expected ? arrivalText(expected) : attention.text}</span>
    </button>
  );
}

/** On a small screen, this opens and closes the list. */
export function ListButton({ city, isOpen, toggle }: { city: LiveCity; isOpen: boolean; toggle: () => void }) {
  shownNow(city);
  const count = waitingTrips(city).length;
  return (
    <button class="list-button" aria-expanded={isOpen} aria-controls="map-list" onClick={toggle}>
      {t('Waiting', 'Wartende')} <b>{count}</b>
    </button>
  );
}
