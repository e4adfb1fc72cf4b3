/** Who comes with which car and when, for the operator to read it out. The plate appears once no exchange can bring another car. */
import { get } from '../../../shared/src/gateway/api';
import type { TripState } from '../../../shared/src/trip/trip-states';
import { Arrival } from '../live/arrival';
import type { LiveCity } from '../live/feed';
import { Skeleton } from '../parts/layout';
import { useLoaded } from '../parts/data/load';
import { t } from '../locale/language';
import { keepCar, KeepCar, KEPT } from '../trips/actions/keep';

interface Props {
  city: LiveCity;
  trip: string;
  driver: string;
  state: TripState;
}

/** Another driver needs another `key`. */
export function Car({ city, trip, driver, state }: Props) {
  const isComing = state === 'EN_ROUTE';
  const kept = useLoaded(isComing ? trip : undefined, () => keepCar(trip, driver));
  const { value: account, problem } = useLoaded(driver, (signal) => get('/v1/operator/drivers/{id}', { id: driver, signal }));
  const isChanged = kept.problem?.reason === 'TRIP_CHANGED';
  if (isComing && !kept.value && (!kept.problem || isChanged)) return <>{t('A driver has accepted…', 'Ein Fahrer hat angenommen…')}</>;
  if (!account && !problem) return <Skeleton letters={30} />;
  const name = account?.first_name ?? t('The driver', 'Der Fahrer');
  const vehicle = account?.vehicles.find((one) => one.plate === account.vehicle_in_use) ?? account?.vehicles[0];
  return (
    <>
      {isComing ? t(`${name} is on the way.`, `${name} ist unterwegs.`) : state === 'ARRIVED' ? t(`${name} is at the pickup.`, `${name} ist am Abholort.`) : t(`${name} has the passenger on board.`, `${name} ist besetzt.`)}{' '}
      {vehicle && (
        <span translate={false}>
          {vehicle.colour} {vehicle.make} {vehicle.model}, <b>{vehicle.plate}</b>.{' '}
        </span>
      )}
      {isComing && (kept.value ? KEPT : <KeepCar trip={trip} driver={driver} />)} <Arrival city={city} trip={trip} />
    </>
  );
}
