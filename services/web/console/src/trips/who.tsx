/** Who rides a trip, and who has ordered it. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { RiderName } from '../parts/name';
import { FROM_THE_STREET } from './title';

type Trip = Pick<Schemas['OperatorTripView'], 'rider' | 'rider_name' | 'passenger' | 'is_street_ride'>;

/** The one who has ordered. Somebody from the street has no account. */
export function RiderLink({ trip, name }: { trip: Trip; name?: string | null | undefined }) {
  if (trip.is_street_ride) return <>{FROM_THE_STREET}</>;
  return (
    <a href={`/console/riders/${trip.rider}`}>
      <RiderName id={trip.rider} known={trip.rider_name ?? name} />
    </a>
  );
}

/** For lists. */
export function WhoRides({ trip }: { trip: Trip }) {
  if (!trip.passenger) return <RiderLink trip={trip} />;
  return (
    <>
      <bdi>{trip.passenger.name}</bdi> (<RiderLink trip={trip} />)
    </>
  );
}

export function Phone({ number }: { number: string | null | undefined }) {
  return number ? <a class="phone-number" href={`tel:${number}`}>{number}</a> : null;
}
