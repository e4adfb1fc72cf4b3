/** What the rider should know on every screen: another car, a late driver, and messages of the operators. */
import { minutes } from '../../../shared/src/locale/local';
import { senderHeading } from '../../../shared/src/notifications/operator-message';
import { officeMessages, positions, running, withLateDriver, type Trip } from './rides';
import { t } from '../texts';

export function Notices() {
  const message = officeMessages.value[0];
  const late = running.value.filter((trip) => trip.state === 'EN_ROUTE' && withLateDriver.value.includes(trip.id));
  return (
    <>
      {running.value.map((trip) => trip.car_changed && trip.state !== 'IN_PROGRESS' && <CarChanged key={trip.id} trip={trip} />)}
      {late.map(({ id, passenger }) => (
        <p key={id} class="notice" role="status">
          <strong>{passenger ? t().driverOfLate(passenger.name) : t().driverLate}</strong>
        </p>
      ))}
      {message && (
        <div class="notice office" role="status">
          <strong>{senderHeading(message)}</strong>
          <p>{message.text}</p>
          <button
            onClick={() => {
              officeMessages.value = officeMessages.value.slice(1);
            }}
          >
            {t().read}
          </button>
        </div>
      )}
    </>
  );
}

/** It stays until the ride begins, because the rider may have seen the other plate. */
function CarChanged({ trip }: { trip: Trip }) {
  const vehicle = trip.driver_profile?.vehicle;
  const eta = trip.state === 'EN_ROUTE' ? (positions.value[trip.id] ?? trip.driver_position)?.eta_s : undefined;
  const facts = [vehicle && `${vehicle.colour} ${vehicle.make}`.trim(), vehicle?.plate, eta != null && minutes(eta)].filter(Boolean).join(', ');
  return (
    <p class="notice" role="status">
      <strong>{trip.passenger ? t().carOfChanged(trip.passenger.name) : t().carChanged}</strong>
      {facts && `: ${facts}`}
    </p>
  );
}
