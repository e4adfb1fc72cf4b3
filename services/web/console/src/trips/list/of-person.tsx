/** The trips of a rider or driver, the newest first. */
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import type { LiveCity } from '../../live/feed';
import { Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { StateChip } from '../../parts/state-chip';
import { t } from '../../locale/language';
import { TripTitle, TripWay } from '../title';
import './of-person.css';

/** The API returns the newest 100. */
const ROWS = 12;

interface Props {
  filter: { rider: string } | { driver: string };
  city: LiveCity;
}

export function PersonTrips({ filter, city }: Props) {
  const loaded = useLoaded(JSON.stringify(filter), async (stop) => (await get('/v1/operator/trips', { query: filter, signal: stop })).trips);
  const trips = loaded.value;
  return (
    <Part title={t('Trips', 'Fahrten')}>
      {!trips ? (
        <Waiting problem={loaded.problem} reload={loaded.reload} />
      ) : trips.length === 0 ? (
        <p class="empty">{t('No trips yet.', 'Noch keine Fahrt.')}</p>
      ) : (
        <ul class="person-trips">
          {trips.slice(0, ROWS).map((trip) => (
            <PersonTrip key={trip.id} trip={trip} city={city} namesRider={'driver' in filter || !!trip.passenger} />
          ))}
        </ul>
      )}
    </Part>
  );
}

function PersonTrip({ trip, city: { city }, namesRider }: { trip: Schemas['OperatorTripView']; city: LiveCity; namesRider: boolean }) {
  const at = trip.pickup_at ?? trip.created_at;
  return (
    <li>
      <a data-row href={`/console/trips/${trip.id}`}>
        <b>{namesRider ? <TripTitle city={city} trip={trip} /> : <TripWay city={city} trip={trip} />}</b>
        <span class="number">{money(trip.charge ?? trip.fare)}</span>
        <span class="hint">{at && clockTime(at, city.time_zone, 'date')}</span>
        <StateChip state={trip.state} />
      </a>
    </li>
  );
}
