/** What the operator can tell the caller after the booking. It changes when a driver accepts. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { clockTime, money } from '../../../shared/src/locale/format';
import { stateName } from '../../../shared/src/trip/trip-states';
import type { LiveCity } from '../live/feed';
import { t } from '../locale/language';
import { TripWay } from '../trips/title';
import { Car } from './car';

type Trip = Schemas['OperatorTripView'];

interface Props {
  city: LiveCity;
  /** The rides of one call, the last one first. */
  trips: readonly Trip[];
  /** The caller. */
  name: string;
  another: () => void;
}

export function Booked({ city, trips, name, another }: Props) {
  return (
    <section class="card part booked" aria-label={t('Last booking', 'Letzte Bestellung')}>
      {trips.map((trip) => (
        <BookedTrip key={trip.id} city={city} trip={trip} name={trip.passenger?.name ?? name} />
      ))}
      <button onClick={another}>{t('Another cab for this caller', 'Noch ein Wagen für diesen Anrufer')}</button>
    </section>
  );
}

function BookedTrip({ city, trip, name }: { city: LiveCity; trip: Trip; name: string }) {
  void city.version.value;
  const live = city.trips.get(trip.id);
  const state = live?.state ?? trip.state;
  return (
    <div>
      <p role="status">
        <b>{trip.dropoff ? t(`Booked for ${name}, ${money(trip.fare)}.`, `Bestellt für ${name}, ${money(trip.fare)}.`) : t(`Booked for ${name}, without a destination.`, `Bestellt für ${name}, ohne Ziel.`)}</b>{' '}
        {live?.driver ? <Car key={live.driver} city={city} trip={trip.id} driver={live.driver} state={state} /> : withoutDriver({ ...trip, state }, city.city.time_zone)}
      </p>
      <p>
        <TripWay city={city.city} trip={trip} />
      </p>
      {trip.needs_code && trip.start_code && (
        <p>
          {t('Start code:', 'Startcode:')} <b translate={false}>{trip.start_code}</b>.{' '}
          {trip.passenger?.phone ? t('The passenger also receives it by SMS.', 'Der Fahrgast bekommt ihn auch als SMS.') : t('The caller also receives it by SMS.', 'Der Anrufer bekommt ihn auch als SMS.')}
        </p>
      )}
      <p class="links">
        <a href={`/console/trips/${trip.id}`}>{t('View trip', 'Fahrt öffnen')}</a>
        <a href={`/console/book?edit=${trip.id}`}>{t('Edit the booking', 'Bestellung ändern')}</a>
        {live && <a href={`/console/map?trip=${trip.id}`}>{t('Show on the map', 'Auf der Karte zeigen')}</a>}
      </p>
    </div>
  );
}

function withoutDriver({ state, pickup_at: pickupAt, waits_for_call: waits }: Trip, zone: string): string {
  if (state === 'REQUESTED' || state === 'OFFERED') return t('Searching for a driver…', 'Ein Fahrer wird gesucht…');
  if (state !== 'SCHEDULED' || !pickupAt) return stateName(state);
  const at = clockTime(pickupAt, zone, 'day');
  return waits
    ? t(`Will-call: dispatched when the passenger calls, about ${at}.`, `Auf Abruf: Die Vermittlung beginnt, wenn der Fahrgast anruft, etwa ${at}.`)
    : t(`Dispatched automatically for ${at}.`, `Wird für ${at} automatisch vermittelt.`);
}
