/**
 * One trip, as a page or beside a list: where the car is, what an operator can do, what happened when, and why it got its driver
 * and its price.
 */
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { setQuery } from '../../../shared/src/page/address';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { PromisedDriver } from '../bookings/promise';
import { isOfHouse } from '../people/fleets/me';
import { Arrival, Waited } from '../live/arrival';
import type { LiveCity } from '../live/feed';
import { Loading, Skeleton, Waiting } from '../parts/layout';
import { useLoaded, type Loaded } from '../parts/data/load';
import { StateChip } from '../parts/state-chip';
import { t } from '../locale/language';
import { Actions } from './actions/actions';
import { Block } from './actions/block';
import { WhyThisDriver } from './decision';
import { EvidenceRows } from './evidence';
import { OfferedToFleet } from './offered';
import { Payment } from './payment';
import { WhyThisPrice } from './price';
import { Ride } from './ride';
import { DrivenWay } from './route';
import { ShareTrip } from './actions/share';
import { Timeline } from './timeline';
import { TripTitle } from './title';
import { TripTrace } from './trace';
import './trip.css';

/** `loads` counts the answers, so that parts with requests of their own load again. */
type LoadedTrip = Schemas['TripAndEvents'] & { loads: number };

interface Props {
  id: string;
  city: LiveCity;
}

let loads = 0;

function useTrip({ id, city }: Props): Loaded<LoadedTrip> {
  void city.version.value;
  // It loads again when the live map says that the trip has changed.
  const live = city.trips.get(id);
  const key = `${id} ${live?.state} ${live?.offers} ${live?.driver} ${live?.dropoff?.lat} ${live?.dropoff?.lon}`;
  const loaded = useLoaded(key, async (signal) => {
    const { trip, events } = await get('/v1/operator/trips/{id}', { id, signal });
    return { trip, events, loads: ++loads };
  });
  const home = loaded.value?.trip.city;
  useEffect(() => {
    // Times, the map and what happens are those of the trip's city.
    if (home && home !== city.city.id) setQuery({ city: home }, true);
  }, [home, city]);
  return loaded;
}

function Missing({ loaded: { problem, reload } }: { loaded: Loaded<LoadedTrip> }) {
  if (problem?.status === 404 || problem?.status === 400) return <p role="alert">{t('There is no trip with this ID.', 'Es gibt keine Fahrt mit dieser Kennung.')}</p>;
  return problem ? <Waiting problem={problem} reload={reload} /> : <Loading lines={10} />;
}

export function TripPage(props: Props) {
  const loaded = useTrip(props);
  const { city } = props;
  const trip = loaded.value?.trip;
  return (
    <main class="page trip">
      <div class="page-head">
        <a class="back" href={trip?.ended_at ? '/console/trips?show=ended' : '/console/trips'}>
          {t('All trips', 'Alle Fahrten')}
        </a>
        <h1>{trip ? <TripTitle city={city.city} trip={trip} /> : loaded.problem ? t('Trip', 'Fahrt') : <Skeleton letters={32} />}</h1>
        {trip && <Situation trip={trip} city={city} />}
      </div>
      {loaded.value ? (
        <>
          <Parts loaded={loaded.value} city={city} changed={loaded.reload}>
            <Actions trip={loaded.value.trip} city={city} changed={loaded.reload} />
          </Parts>
          {isOfHouse() && (
            <section class="card part wide-part">
              <h2>{t('Trace', 'Trace')}</h2>
              <TripTrace trip={props.id} />
            </section>
          )}
        </>
      ) : (
        <Missing loaded={loaded} />
      )}
    </main>
  );
}

export function TripBeside(props: Props) {
  const loaded = useTrip(props);
  const { id, city } = props;
  if (!loaded.value) {
    return (
      <div class="card part">
        <h2>{loaded.problem ? t('Trip', 'Fahrt') : <Skeleton letters={24} />}</h2>
        <Missing loaded={loaded} />
      </div>
    );
  }
  const { trip } = loaded.value;
  return (
    <>
      <div class="card part trip-head">
        <h2>
          <a href={`/console/trips/${id}`} title={t('View trip', 'Fahrt öffnen')}>
            <TripTitle city={city.city} trip={trip} />
          </a>
        </h2>
        <Situation trip={trip} city={city} />
        <Actions trip={trip} city={city} changed={loaded.reload} />
      </div>
      <div class="trip">
        <Parts loaded={loaded.value} city={city} changed={loaded.reload} />
      </div>
    </>
  );
}

/** The answer to "Where is my car?". */
function Situation({ trip, city }: { trip: LoadedTrip['trip']; city: LiveCity }) {
  void city.version.value;
  const live = city.trips.get(trip.id);
  return (
    <p class="trip-situation">
      <StateChip state={live?.state ?? trip.state} />
      <Arrival city={city} trip={trip.id} />
      <Waited city={city} trip={trip.id} />
      {live && <a href={`/console/map?trip=${trip.id}`}>{t('Show on the map', 'Auf der Karte zeigen')}</a>}
    </p>
  );
}

/** The children stand above the facts of the ride. */
function Parts({ loaded, city, changed, children }: { loaded: LoadedTrip; city: LiveCity; changed: () => void; children?: ComponentChildren }) {
  const { trip, events } = loaded;
  const zone = city.city.time_zone;
  const isKept = events.findLast(({ kind }) => ['DriverKept', 'OfferAccepted', 'TripExchanged'].includes(kind))?.kind === 'DriverKept';
  return (
    <>
      <OfferedToFleet trip={trip} zone={zone} loads={loaded.loads} />
      {trip.note && <p class="note">{t(`Operator’s note: ${trip.note}`, `Notiz der Zentrale: ${trip.note}`)}</p>}
      {trip.is_in_doubt && !trip.ended_at && (
        <p class="note">{t('This trip comes from a backup, and may have been driven or cancelled since. It costs no fee until it starts, or until you or the rider change it.', 'Diese Fahrt stammt aus einer Sicherung und wurde vielleicht inzwischen gefahren oder storniert. Gebühren fallen erst an, wenn sie beginnt oder Sie oder der Fahrgast sie ändern.')}</p>
      )}
      {trip.is_payment_unconfirmed && !trip.ended_at && (
        <p class="note">{t('The rider has not confirmed the card payment with their bank. Unless the ride is paid in the car, the fare becomes an outstanding balance.', 'Der Fahrgast hat die Kartenzahlung bei seiner Bank nicht bestätigt. Wird die Fahrt nicht im Wagen bezahlt, bleibt der Fahrpreis offen.')}</p>
      )}
      <div class="columns">
        <div class="stack">
          {children}
          <Part title={t('Details', 'Details')}>
            <Ride trip={trip} city={city} isKept={isKept} />
            {!trip.ended_at && <ShareTrip id={trip.id} />}
            {trip.driver && !trip.is_street_ride && <Block key={trip.driver} trip={trip.id} />}
          </Part>
          {trip.state === 'SCHEDULED' && (
            <Part title={t('Driver', 'Fahrer')}>
              <PromisedDriver trip={trip} zone={zone} changed={changed} />
            </Part>
          )}
          <Part title={t('Timeline', 'Verlauf')}>
            <Timeline events={events} zone={zone} />
          </Part>
          <Part title={t('Payment', 'Zahlung')} isLate>
            <Payment trip={trip} zone={zone} />
          </Part>
        </div>
        <div class="stack">
          <Part title={t('Route', 'Strecke')}>
            <DrivenWay key={trip.quote} trip={trip} city={city.city} />
          </Part>
          {trip.evidence && (
            <Part title={t('Evidence', 'Nachweis')}>
              <dl class="facts">
                <EvidenceRows evidence={trip.evidence} hasRidden={!!trip.started_at} />
              </dl>
            </Part>
          )}
          {isOfHouse() && trip.state !== 'SCHEDULED' && !trip.is_street_ride && (
            <Part title={trip.driver || trip.offer ? t('Why this driver', 'Warum dieser Fahrer') : t('Why there is no driver', 'Warum es keinen Fahrer gibt')}>
              <WhyThisDriver key={trip.epoch} trip={trip.id} events={events} />
            </Part>
          )}
          <Part title={t('Fare breakdown', 'Fahrpreis im Detail')}>
            <WhyThisPrice trip={trip} zone={zone} />
          </Part>
        </div>
      </div>
    </>
  );
}

/** `isLate` puts it at the end of a single column. */
function Part({ title, isLate = false, children }: { title: string; isLate?: boolean; children: ComponentChildren }) {
  return (
    <section class={isLate ? 'card part late' : 'card part'}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}
