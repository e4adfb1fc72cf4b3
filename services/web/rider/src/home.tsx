/** The start: where to, saved places, places of earlier rides, and booked trips. */
import { useEffect, useState } from 'preact/hooks';
import type { City } from '../../shared/src/gateway/cities';
import { when } from '../../shared/src/locale/local';
import { Screen } from '../../shared/src/page/screen';
import type { Mark } from '../../shared/src/map/map-view';
import { Icon } from './parts/icon';
import { carMarks, useNearby } from './order/nearby';
import { Notices } from './trip/notices';
import { choose, here, locate, mayLocate, plan, startHere } from './order/plan';
import { Ready } from './trip/ready';
import { recent, recentDetail } from './places/recent';
import { cityOf, type Trip } from './trip/rides';
import { lazy } from '../../shared/src/page/lazy';
import { TripPlace } from './places/place-name';
import { isSaved } from './places/saved';
import { Shortcuts } from './places/shortcuts';
import { t } from './texts';

const RECENT_SHOWN = 2;

const OwnName = lazy(async () => (await import('./own-name')).OwnName, false);

function middle({ area }: City) {
  const [west, south, east, north] = area as [number, number, number, number];
  return { lat: (south + north) / 2, lon: (west + east) / 2 };
}

export function Home({ city, booked }: { city: City; booked: readonly Trip[] }) {
  useEffect(() => {
    plan.value = {};
    void mayLocate().then((may) => (may ? startHere(city, t().here) : undefined));
  }, [city]);
  const at = here.value;
  const [isLost, setLost] = useState(false);
  const drivers = useNearby(city, at ?? middle(city));
  const marks: Mark[] = [...carMarks(drivers), ...(at?.isExact ? [{ id: 'me', at, look: 'me' as const }] : [])];
  const [west, south, east, north] = city.area as [number, number, number, number];
  const show = at ? [at] : [{ lat: south, lon: west }, { lat: north, lon: east }];
  const earlier = recent.value.filter((place) => !isSaved(place)).slice(0, RECENT_SHOWN);
  return (
    <Screen
      label={t().orderRide}
      map={{ city, marks, show }}
      panelMax={50}
      bar={
        <>
          <a class="button icon" href="/ride/account" aria-label={t().menu}>
            <Icon name="menu" />
          </a>
          {!at && 'geolocation' in navigator && (
            <button class="icon at-end" onClick={() => void locate().then((place) => setLost(!place))} aria-label={t().locate}>
              <Icon name="here" />
            </button>
          )}
        </>
      }
    >
      <Notices />
      {isLost && !at && (
        <p class="notice" role="status">
          {t().notLocated}
        </p>
      )}
      <h1>{t().whereTo}</h1>
      <a class="where-to" href="/ride/search?for=to">
        <Icon name="search" />
        {t().searchPlace}
      </a>
      <Shortcuts city={city} />
      {booked.length > 0 && (
        <section class="booked">
          <h2>{t().bookedTrips}</h2>
          <ul class="list">
            {booked.map((trip) => (
              <li key={trip.id}>
                <a class="row" href={`/ride/trips/${trip.id}`}>
                  <Icon name="trips" />
                  <span>
                    <strong>{when(trip.pickup_at!, cityOf(trip, city).time_zone, 'moment')}</strong>
                    <small>
                      {trip.passenger && `${trip.passenger.name} · `}
                      <TripPlace city={cityOf(trip, city)} at={trip.dropoff} place={trip.dropoff_place} />
                      {trip.waits_for_call && ` · ${t().whenReady}`}
                    </small>
                  </span>
                  <Icon name="next" size={20} />
                </a>
                <Ready trip={trip} />
              </li>
            ))}
          </ul>
        </section>
      )}
      {earlier.length > 0 && (
        <ul class="list">
          {earlier.map((place) => (
            <li key={`${place.name} ${place.lat} ${place.lon}`}>
              <button class="row" onClick={() => choose('to', place)}>
                <Icon name="recent" />
                <span>
                  <strong>{place.name}</strong>
                  <small>{recentDetail(place)}</small>
                </span>
              </button>
            </li>
          ))}
        </ul>
      )}
      <OwnName onlyIfMissing />
    </Screen>
  );
}
