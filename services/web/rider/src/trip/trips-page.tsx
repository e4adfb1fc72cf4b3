/** All trips of the rider, the newest first. */
import { useEffect, useState } from 'preact/hooks';
import { get } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { LoadingRows } from '../../../shared/src/page/lazy';
import { amount, when } from '../../../shared/src/locale/local';
import { Problem } from '../../../shared/src/page/problem';
import { problemText } from '../../../shared/src/locale/problems';
import { stateName } from '../../../shared/src/trip/trip-states';
import { Icon } from '../parts/icon';
import { PageFrame } from '../parts/page';
import { TripPlace } from '../places/place-name';
import { cityOf, type Trip } from './rides';
import { t } from '../texts';

export function TripsPage({ city }: { city: City }) {
  const [trips, setTrips] = useState<readonly Trip[]>();
  const [next, setNext] = useState<string | null>(null);
  const [problem, setProblem] = useState<string>();
  const load = (page_token?: string) => {
    // A second tap must not add the same trips again.
    setNext(null);
    setProblem(undefined);
    get('/v1/trips', { query: { page_token } }).then(
      (page) => {
        setTrips((before = []) => [...before, ...page.trips]);
        setNext(page.next_page_token);
      },
      (error) => {
        setProblem(problemText(error));
        setNext(page_token ?? null);
      },
    );
  };
  useEffect(() => load(), []);
  return (
    <PageFrame title={t().yourTrips} back="/ride/account">
      <Problem text={problem} again={() => load(next ?? undefined)} />
      {!trips && !problem && <LoadingRows />}
      {trips?.length === 0 && (
        <>
          <p class="hint">{t().noTrips}</p>
          <a class="button main" href="/ride/search?for=to">
            {t().orderRide}
          </a>
        </>
      )}
      <ul class="list">
        {trips?.map((trip) => {
          const price = trip.charge ?? trip.cancellation?.fee;
          const cost = trip.state === 'COMPLETED' || price?.amount_minor ? price : undefined;
          return (
            <li key={trip.id}>
              <a class="row" href={`/ride/trips/${trip.id}`}>
                <Icon name="car" />
                <span>
                  <strong>
                    <TripPlace city={cityOf(trip, city)} at={trip.dropoff} place={trip.dropoff_place} />
                  </strong>
                  <small>
                    {when(trip.pickup_at ?? trip.created_at!, cityOf(trip, city).time_zone, 'moment')}
                    {trip.passenger && ` · ${trip.passenger.name}`}
                    {trip.state !== 'COMPLETED' && ` · ${stateName(trip.state)}`}
                  </small>
                </span>
                <span class="number">{cost ? amount(cost) : ''}</span>
              </a>
            </li>
          );
        })}
      </ul>
      {next && !problem && <button onClick={() => load(next)}>{t().more}</button>}
    </PageFrame>
  );
}
