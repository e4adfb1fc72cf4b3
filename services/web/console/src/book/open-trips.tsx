/** The running and booked trips of a caller. Many call to ask where their car is, or to say that they are ready. */
import { useState } from 'preact/hooks';
import type { Schemas } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { stateName } from '../../../shared/src/trip/trip-states';
import type { LiveCity } from '../live/feed';
import { say } from '../parts/notice';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import { useOpenTripsOfPhone } from '../search/phone-trips';
import { callTrip, canBeCalled, READY } from '../trips/actions/ready';
import { TripTitle, TripWay } from '../trips/title';
import { Car } from './car';
import type { Caller } from './places';

/** Maximum number of trips, apart from running ones and those that can begin today. A series would fill the page. */
const SHOWN = 3;

export function OpenTrips({ city, caller }: { city: LiveCity; caller: Caller }) {
  void city.version.value;
  // A passenger calls about a ride that somebody else has booked.
  const asPassenger = useOpenTripsOfPhone(caller.phone, city.city.id).filter((trip) => trip.rider !== caller.rider);
  const all = [...asPassenger, ...caller.open_trips];
  if (all.length === 0) return null;
  const shown = all.filter((trip, index) => index < SHOWN || trip.state !== 'SCHEDULED' || canBeCalled(trip, city.now()));
  const more = all.length - shown.length;
  return (
    <ul class="note open-of-caller">
      {shown.map((trip) => (
        <OpenTrip key={trip.id} city={city} trip={trip} />
      ))}
      {more > 0 && caller.rider && (
        <li>
          <a href={`/console/riders/${caller.rider}`}>{t(`${more} more booked`, `${more} weitere bestellt`)}</a>
        </li>
      )}
    </ul>
  );
}

function OpenTrip({ city, trip }: { city: LiveCity; trip: Schemas['OperatorTripView'] }) {
  void city.version.value;
  const [isCalled, setCalled] = useState(false);
  const { state, driver } = city.trips.get(trip.id) ?? trip;
  const at = state === 'SCHEDULED' && trip.pickup_at && clockTime(trip.pickup_at, city.city.time_zone, 'day');
  const booked = trip.waits_for_call ? t(`Will-call, about ${at}`, `Auf Abruf, etwa ${at}`) : t(`Booked for ${at}`, `Bestellt für ${at}`);
  const ready = () => {
    setCalled(true);
    callTrip(trip.id).then(say, (error: unknown) => {
      setCalled(false);
      say(problemText(error));
    });
  };
  return (
    <li>
      <a href={`/console/trips/${trip.id}`}>{at ? booked : stateName(state)}</a>{' '}
      {trip.passenger ? <TripTitle city={city.city} trip={trip} /> : <TripWay city={city.city} trip={trip} />}{' '}
      {trip.waits_for_call && canBeCalled({ ...trip, state }, city.now()) && (
        <button type="button" disabled={isCalled} onClick={ready}>
          {READY}
        </button>
      )}
      {driver && (
        <p>
          <Car key={driver} city={city} trip={trip.id} driver={driver} state={state} />
        </p>
      )}
    </li>
  );
}
