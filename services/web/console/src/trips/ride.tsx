/** Who rides from where to where, who drives, and how an operator reaches them. */
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime, roughly } from '../../../shared/src/locale/format';
import type { LiveCity } from '../live/feed';
import { useLoaded } from '../parts/data/load';
import { DriverName, PlaceName } from '../parts/name';
import { OPEN_ORDER } from '../parts/data/names';
import { Row } from '../parts/row';
import { t, words, wordsWithin } from '../locale/language';
import { KeepCar } from './actions/keep';
import { useProductName } from './product';
import { Phone, RiderLink } from './who';

type Trip = Schemas['OperatorTripView'];

/** `isKept` says whether a caller was told the car of the present driver. */
export function Ride({ trip, city, isKept }: { trip: Trip; city: LiveCity; isKept: boolean }) {
  const zone = city.city.time_zone;
  // People from the street or of another sign-in service have no account here.
  const rider = useLoaded(trip.is_street_ride ? undefined : trip.rider, (signal) => get('/v1/operator/riders/{id}', { id: trip.rider, signal })).value;
  const driver = useLoaded(trip.driver ?? undefined, (signal) => get('/v1/operator/drivers/{id}', { id: trip.driver!, signal })).value;
  const vehicle = driver?.vehicles.find((one) => one.plate === driver.vehicle_in_use) ?? driver?.vehicles[0];
  const product = useProductName(city.city)(trip.product);
  const place = (at: Trip['pickup'], chosen: Trip['pickup_place']) => (
    <>
      <PlaceName city={city.city} at={at} place={chosen} />
      {chosen?.note && <small>{chosen.note}</small>}
    </>
  );
  return (
    <>
      <dl class="facts">
        {trip.passenger && (
          <Row name={t('Passenger', 'Fahrgast')}>
            <bdi>{trip.passenger.name}</bdi> <Phone number={trip.passenger.phone} />
          </Row>
        )}
        <Row name={trip.passenger ? t('Booked by', 'Bestellt von') : t('Rider', 'Fahrgast')}>
          <RiderLink trip={trip} name={rider?.name} /> <Phone number={rider?.phone} />
        </Row>
        {trip.pickup_at ? (
          <Row name={t('Booked for', 'Bestellt für')}>
            <strong>{clockTime(trip.pickup_at, zone, 'day')}</strong>
            {trip.waits_for_call && trip.state === 'SCHEDULED' && <small>{t('Estimated: this is a will-call ride', 'Geschätzt: Fahrt auf Abruf')}</small>}
          </Row>
        ) : (
          <Row name={t('Requested', 'Angefragt')}>{trip.created_at && clockTime(trip.created_at, zone, 'date')}</Row>
        )}
        <Row name={t('Pickup', 'Abholort')}>{place(trip.pickup, trip.pickup_place)}</Row>
        {trip.stops
          .map((stop, index) => ({ stop, name: t(`Stop ${index + 1}`, `Halt ${index + 1}`) }))
          .map(({ stop, name }) => (
            <Row key={name} name={name}>
              {place(stop, stop.place)}
              {stop.wait_s > 0 && <small>{t(`The car waits ${roughly(stop.wait_s)}`, `Das Auto wartet ${roughly(stop.wait_s)}`)}</small>}
            </Row>
          ))}
        <Row name={t('Destination', 'Ziel')}>{trip.dropoff ? place(trip.dropoff, trip.dropoff_place) : OPEN_ORDER}</Row>
        {!!trip.passengers && <Row name={t('Passengers', 'Fahrgäste')}>{trip.passengers}</Row>}
        {trip.luggage > 0 && <Row name={t('Bags', 'Gepäckstücke')}>{trip.luggage}</Row>}
        <Row name={t('Vehicle type', 'Fahrzeugart')}>{[product, ...trip.needs.map(words)].join(', ')}</Row>
        {trip.note_to_driver && <Row name={t('Note for the driver', 'Notiz für den Fahrer')}>{trip.note_to_driver}</Row>}
        {trip.needs_code && trip.start_code && !trip.started_at && <Row name={t('Start code', 'Startcode')}>{trip.start_code}</Row>}
        {trip.driver && (
          <Row name={t('Driver', 'Fahrer')}>
            <a href={`/console/drivers/${trip.driver}`}>{driver?.first_name ?? <DriverName id={trip.driver} />}</a> <Phone number={driver?.phone} />
            {vehicle && (
              <small>
                {vehicle.colour} {vehicle.make} {vehicle.model}, <span translate={false}>{vehicle.plate}</span>
              </small>
            )}
            {trip.state === 'EN_ROUTE' && (
              <small class="keep-car">
                <KeepCar key={trip.driver} trip={trip.id} driver={trip.driver} isKept={isKept} />
              </small>
            )}
          </Row>
        )}
        {trip.cancellation && (
          <Row name={t('Cancelled', 'Storniert')}>
            {words(trip.cancellation.by)}: {wordsWithin(trip.cancellation.reason)}
          </Row>
        )}
      </dl>
      <details class="ids">
        <summary>{t('IDs', 'Kennungen')}</summary>
        <dl class="facts">
          {([[t('Trip', 'Fahrt'), trip.id], [t('Rider', 'Fahrgast'), trip.rider], [t('Driver', 'Fahrer'), trip.driver], [t('Trace', 'Trace'), trip.trace_id]] as const).map(
            ([name, id]) =>
              id && (
                <Row key={name} name={name}>
                  <span class="id">{id}</span>
                </Row>
              ),
          )}
        </dl>
      </details>
    </>
  );
}
