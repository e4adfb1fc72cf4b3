/** Details of the driver or the trip that is selected on the map. The arrival time stands first. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { get } from '../../../shared/src/gateway/api';
import { duration, money } from '../../../shared/src/locale/format';
import { shownNow } from '../parts/data/clock';
import { Icon } from '../parts/icon';
import { t } from '../locale/language';
import { lazy } from '../parts/lazy';
import { useLoaded } from '../parts/data/load';
import { DriverName, Named, PlaceName, RiderName } from '../parts/name';
import { LOADING, OPEN_ORDER } from '../parts/data/names';
import { StateChip } from '../parts/state-chip';
import { Row } from '../parts/row';
import { Phone } from '../trips/who';
import { isWaiting, needsAttention } from '../trips/trouble';
import { Waited } from './arrival';
import { expectedArrival } from './expected';
import type { LiveCity, LiveTrip } from './feed';
import { DriverStatus } from './map/legend';
import { driverOfTrip, tripOfDriver } from './trip-of';
import { WhyWaiting } from './why-waiting';
import './details.css';

// The first map appears without them.
const Actions = lazy(async () => (await import('../trips/actions/actions')).Actions, true);
const KeepCar = lazy(async () => (await import('../trips/actions/keep')).KeepCar, true);
const WhyThisDriver = lazy(async () => (await import('../trips/decision')).WhyThisDriver, true);

interface TripProps {
  city: LiveCity;
  trip: LiveTrip;
}

export function Details({ city, close }: { city: LiveCity; close: () => void }) {
  const section = useRef<HTMLElement>(null);
  // The key works as soon as the details appear.
  useLayoutEffect(() => {
    // In a dialog, the key closes only the dialog.
    const onKey = (event: KeyboardEvent) => event.key === 'Escape' && !document.querySelector('dialog[open]') && close();
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [close]);
  // The keyboard continues in the details, and afterwards where it was.
  useLayoutEffect(() => {
    const before = document.activeElement;
    const own = section.current;
    own?.focus({ preventScroll: true });
    return () => {
      if (before instanceof HTMLElement && own?.contains(document.activeElement)) before.focus({ preventScroll: true });
    };
  }, []);
  const driver = query.value.get('driver');
  return (
    <section class="details card" ref={section} tabIndex={-1} aria-label={driver ? t('Selected driver', 'Gewählter Fahrer') : t('Selected trip', 'Gewählte Fahrt')}>
      <button class="quiet icon close" onClick={close} aria-label={t('Close the details', 'Einzelheiten schließen')}>
        <Icon name="close" />
      </button>
      {driver ? <DriverDetails city={city} id={driver} /> : <TripDetails city={city} id={query.value.get('trip') ?? ''} />}
    </section>
  );
}

function DriverDetails({ city, id }: { city: LiveCity; id: string }) {
  void city.version.value;
  // Drivers of another sign-in service have no account here.
  const { value: account } = useLoaded(id, (signal) => get('/v1/operator/drivers/{id}', { id, signal }).catch(() => undefined));
  const trip = tripOfDriver(city, id);
  const vehicle = account?.vehicles.find((one) => one.plate === account.vehicle_in_use) ?? account?.vehicles[0];
  return (
    <>
      <header>
        <h2 translate={false}>
          <DriverName id={id} />
        </h2>
        {vehicle && (
          <p class="hint">
            {vehicle.colour} {vehicle.make} {vehicle.model}
          </p>
        )}
      </header>
      {trip ? <Situation city={city} trip={trip} /> : <DriverStatus city={city} id={id} />}
      {trip && <Stops city={city} trip={trip} />}
      <dl class="facts">
        {trip && (
          <Row name={t('Rider', 'Fahrgast')}>
            <button class="quiet" onClick={() => setQuery({ trip: trip.id, driver: undefined })}>
              <RiderOf key={trip.id} id={trip.id} />
            </button>
          </Row>
        )}
        {account && (
          <Row name={t("Driver's phone", 'Telefon des Fahrers')}>
            <Phone number={account.phone} />
          </Row>
        )}
      </dl>
      {trip?.state === 'EN_ROUTE' && !city.isPast && (
        <p>
          <KeepCar key={`${trip.id} ${id}`} trip={trip.id} driver={id} />
        </p>
      )}
      <p class="links">
        {account && <a href={`/console/drivers/${id}`}>{t('View driver', 'Fahrer öffnen')}</a>}
        {trip && <a href={`/console/trips/${trip.id}`}>{t('View trip', 'Fahrt öffnen')}</a>}
      </p>
    </>
  );
}

function TripDetails({ city, id }: { city: LiveCity; id: string }) {
  void city.version.value;
  const trip = city.trips.get(id);
  const isLoading = city.version.value === 0 || city.unavailable.value.includes('trip');
  const gone = city.isPast ? t('This trip was not active at this time.', 'Diese Fahrt läuft zu dieser Zeit nicht.') : t('This trip is not active.', 'Diese Fahrt läuft gerade nicht.');
  return (
    <>
      <header>
        <RiderOf id={id} isHeading />
      </header>
      {trip ? <OpenTrip city={city} trip={trip} /> : <p class="hint">{isLoading ? t('Loading…', 'Wird geladen…') : gone}</p>}
      <p class="links">
        <a href={`/console/trips/${id}`}>{t('View trip', 'Fahrt öffnen')}</a>
      </p>
      {/* The reason changes with the driver. */}
      {trip?.driver && <WhyThisDriver key={trip.driver} trip={id} isShort />}
    </>
  );
}

function OpenTrip({ city, trip }: TripProps) {
  const driver = driverOfTrip(trip);
  const { products } = city.city;
  return (
    <>
      <Situation city={city} trip={trip} />
      {isWaiting(trip) && !city.isPast && <WhyWaiting trip={trip} />}
      <Stops city={city} trip={trip} />
      <dl class="facts">
        {driver && (
          <Row name={trip.driver ? t('Driver', 'Fahrer') : t('Offered to', 'Angeboten an')}>
            <button class="quiet" translate={false} onClick={() => setQuery({ driver, trip: undefined })}>
              <DriverName id={driver} />
            </button>
          </Row>
        )}
        <Row name={(products.length > 1 && products.find((product) => product.id === trip.product)?.name) || t('Price', 'Preis')}>{money(trip.dropoff && trip.fare)}</Row>
      </dl>
      {!city.isPast && <Actions trip={trip} city={city} changed={() => undefined} />}
    </>
  );
}

/** The answer to "Where is my car?": the state, when the car arrives, and how long the rider has waited. */
function Situation({ city, trip }: TripProps) {
  const now = shownNow(city);
  const expected = expectedArrival(trip, now, city.city.time_zone);
  const hasNoPosition = trip.state === 'EN_ROUTE' && !city.vehicles.placeOf(driverOfTrip(trip), city.frame());
  const stands = duration(needsAttention(trip, now).since);
  return (
    <div class="situation">
      {expected && (
        <p class="expected">
          {expected.isOfRide ? t(`At the destination ${expected.time}`, `Am Ziel ${expected.time}`) : t(`Arrives ${expected.time}`, `Ankunft ${expected.time}`)} <span>({expected.left})</span>
        </p>
      )}
      {trip.state === 'ARRIVED' && <p class="expected">{t(`Waiting for ${stands}`, `Seit ${stands} vor Ort`)}</p>}
      <p class="state">
        <StateChip state={trip.state} /> <Waited city={city} trip={trip.id} />
      </p>
      {hasNoPosition && <p class="hint">{t('The car’s location is unknown.', 'Der Standort des Wagens ist nicht bekannt.')}</p>}
    </div>
  );
}

/** The pickup, the stops and the destination. */
function Stops({ city: { city }, trip }: TripProps) {
  return (
    <ol class="trip-stops" aria-label={t('From the pickup to the destination', 'Vom Abholort zum Ziel')}>
      <li>
        <PlaceName city={city} at={trip.pickup} place={trip.pickup_place} />
      </li>
      {trip.stops?.map((stop) => (
        <li key={`${stop.lat} ${stop.lon}`}>
          <PlaceName city={city} at={stop} place={stop.place} />
        </li>
      ))}
      <li>{trip.dropoff ? <PlaceName city={city} at={trip.dropoff} place={trip.dropoff_place} /> : OPEN_ORDER}</li>
    </ol>
  );
}

/** Who rides, and below a heading the number to call. Recordings do not say it, and the map forgets a trip that has ended, so it is loaded. */
function RiderOf({ id, isHeading = false }: { id: string; isHeading?: boolean }) {
  const { value, problem } = useLoaded(id, async (signal) => {
    const { trip } = await get('/v1/operator/trips/{id}', { id, signal });
    // People from the street or of another sign-in service have no account here.
    const contact = trip.is_street_ride || !isHeading ? undefined : await get('/v1/operator/riders/{id}', { id: trip.rider, signal }).catch(() => undefined);
    return { trip, phone: trip.passenger?.phone ?? contact?.phone };
  });
  const name = () => {
    if (!value) return <Named text={problem ? t('Rider', 'Fahrgast') : LOADING} />;
    const { trip } = value;
    if (trip.is_street_ride) return t('Street hail', 'Einsteiger');
    return <bdi translate={false}>{trip.passenger?.name || <RiderName id={trip.rider} known={trip.rider_name} />}</bdi>;
  };
  if (!isHeading) return <>{name()}</>;
  return (
    <>
      <h2>{name()}</h2>
      <p class="phone">
        <Phone number={value?.phone} />
      </p>
    </>
  );
}
