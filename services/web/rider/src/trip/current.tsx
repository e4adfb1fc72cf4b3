/** A trip for which the rider or their passenger waits, or in which they are. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { open } from '../../../shared/src/page/address';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { lazy } from '../../../shared/src/page/lazy';
import { minutes, when } from '../../../shared/src/locale/local';
import { MeetingPoint } from '../../../shared/src/places/meeting-point';
import { Screen } from '../../../shared/src/page/screen';
import { PaidWaiting } from '../../../shared/src/trip/paid-waiting';
import { SosButton } from '../../../shared/src/trip/sos';
import { CancelDialog } from './cancel-dialog';
import { useCar } from './car';
import { Icon } from '../parts/icon';
import { Notices } from './notices';
import { plan, type Plan } from '../order/plan';
import { apply, isSearching, withLostDriver, type Trip } from './rides';
import { Switcher } from './switcher';
import { t } from '../texts';
import { useTripMap } from './trip-map';
import { TripWay } from '../places/way';

const ShareRide = lazy(async () => (await import('./share')).ShareRide);
const Conversation = lazy(async () => (await import('../../../shared/src/trip/conversation')).Conversation);

const PAYMENT_EVERY_MS = 3_000;
const PROFILE_EVERY_MS = 10_000;
/** The amount is not on hold yet. */
const UNHELD = new Set<Schemas['IntentView']['state']>(['REQUIRES_HOLD', 'UNKNOWN']);

export function CurrentTrip({ city, trip }: { city: City; trip: Trip }) {
  const [isCancelling, setCancelling] = useState(false);
  const confirm = useConfirmation(trip);
  const { car, age } = useCar(trip);
  const { pickup, dropoff } = trip;
  const isRiding = trip.state === 'IN_PROGRESS';
  // The heading says what has changed, and the rider may have scrolled it away.
  useEffect(() => {
    document.querySelector('.panel')?.scrollTo({ top: 0 });
  }, [trip.state]);
  const { meeting, ...map } = useTripMap(city, trip, car, age && t().ago(age));
  const cancel = !isRiding && (
    <button class="cancel" aria-label={t().cancelTrip} onClick={() => setCancelling(true)}>
      {t().cancel}
    </button>
  );
  return (
    <Screen
      label={t().yourRide}
      map={{ city, ...map }}
      panelMax={50}
      bar={
        <>
          <a class="button icon" href="/ride/account" aria-label={t().menu}>
            <Icon name="menu" />
          </a>
          {/* The panel can scroll, and the call for help must always be in reach. */}
          {!isSearching(trip) && <SosButton city={city} trip={trip.id} />}
        </>
      }
    >
      <Notices />
      <Switcher shown={trip} />
      {isSearching(trip) ? (
        <Searching city={city} trip={trip} confirm={confirm} cancel={cancel} />
      ) : (
        <Driven city={city} trip={trip} eta={car?.eta_s ?? undefined} age={age} confirm={confirm} cancel={cancel} />
      )}
      {!isRiding && <MeetingPoint city={city} end="pickup" place={pickup} stop={meeting} />}
      {trip.driver && <Conversation key={trip.driver} trip={trip.id} me="rider" name={trip.driver_profile?.first_name} />}
      <TripWay city={city} trip={trip} hasPrice />
      {trip.billing && <p class="hint">{t().onAccount}</p>}
      {!isRiding && <OwnNote trip={trip} />}
      <div class="buttons">
        {!isSearching(trip) && <ShareRide trip={trip.id} />}
        {trip.driver && <button onClick={() => search({ changes: trip.id })}>{dropoff ? t().changeDestination : t().setDestination}</button>}
        {!isRiding && (
          <a class="button" href="/ride/pickup">
            {t().correctPickup}
          </a>
        )}
      </div>
      <button class="quiet" onClick={() => search({ isAnother: true })}>
        {t().anotherCab}
      </button>
      {isCancelling && <CancelDialog city={city} trip={trip} close={() => setCancelling(false)} />}
    </Screen>
  );
}

function search(wish: Plan): void {
  plan.value = wish;
  open('/ride/search?for=to');
}

type Confirmation = Schemas['IntentView']['confirm'];

interface StateProps {
  city: City;
  trip: Trip;
  confirm: Confirmation;
  /** The button beside the heading. */
  cancel: ComponentChildren;
}

function Searching({ city, trip, confirm, cancel }: StateProps) {
  const hasLostDriver = withLostDriver.value.includes(trip.id);
  return (
    <>
      <div class="trip-state">
        <h1 aria-live="polite">{trip.state === 'OFFERED' ? t().driverAsked : hasLostDriver ? t().searchingOther : t().searching}</h1>
        {cancel}
      </div>
      {hasLostDriver && <p>{t().lostDriver}</p>}
      <div class="progress" data-live aria-hidden="true" />
      {confirm ? (
        <ConfirmPayment city={city} confirm={confirm} />
      ) : (
        <p class="hint">{trip.request_expires_at ? t().searchUntil(when(trip.request_expires_at, city.time_zone)) : t().searchHint}</p>
      )}
    </>
  );
}

function ConfirmPayment({ city, confirm }: { city: City; confirm: NonNullable<Confirmation> }) {
  return (
    <>
      <p>{t().confirmHint(confirm.expires_at ? when(confirm.expires_at, city.time_zone) : '')}</p>
      <a class="button main" href={confirm.url}>
        {t().confirmPayment}
      </a>
    </>
  );
}

/**
 * Some banks want the rider to confirm the payment. The search does not wait for it, so the driver can be on the way already. Without the
 * confirmation the trip is cancelled.
 */
function useConfirmation(trip: Trip): Confirmation {
  const [payment, setPayment] = useState<Schemas['IntentView']>();
  const isSettled = !!payment && !UNHELD.has(payment.state);
  useEffect(() => {
    if (trip.payment_method !== 'CARD' || isSettled) return undefined;
    const ask = () => void get('/v1/trips/{id}/payment', { id: trip.id }).then(setPayment, () => undefined);
    ask();
    const timer = setInterval(ask, PAYMENT_EVERY_MS);
    return () => clearInterval(timer);
  }, [trip.id, trip.payment_method, isSettled]);
  return isSettled ? undefined : payment?.confirm;
}

function Driven({ city, trip, eta, age, confirm, cancel }: StateProps & { eta: number | undefined; age: string | undefined }) {
  const isRiding = trip.state === 'IN_PROGRESS';
  // An arrival time from an old position would stand still.
  const title =
    trip.state === 'ARRIVED' ? t().arrived : eta === undefined || age ? (isRiding ? t().riding : t().onTheWay) : isRiding ? t().thereAt(when(cityNow() + eta * 1000, city.time_zone)) : t().arrivesIn(minutes(eta));
  return (
    <>
      <div class="trip-state">
        <h1 aria-live="polite" data-live>
          {title}
        </h1>
        {cancel}
      </div>
      {age && trip.state !== 'ARRIVED' && (
        <p class="notice old-position" role="status">
          {t().oldPosition(age)}
        </p>
      )}
      {confirm && <ConfirmPayment city={city} confirm={confirm} />}
      {trip.state === 'ARRIVED' && trip.no_show_at && <p class="hint">{t().waitsUntil(when(trip.no_show_at, city.time_zone))}</p>}
      <PaidWaiting trip={trip} zone={city.time_zone} />
      <DriverCard trip={trip} />
      {trip.needs_code && trip.start_code && !isRiding && (
        <div class="code-row">
          <span>{trip.passenger ? t().passCode(trip.passenger.name) : t().tellCode}</span>
          {/* Screen readers say digits, not a number in the thousands. */}
          <strong aria-hidden="true" translate={false}>
            {trip.start_code}
          </strong>
          <span class="unseen">{trip.start_code.split('').join(' ')}</span>
        </div>
      )}
    </>
  );
}

export function DriverCard({ trip }: { trip: Trip }) {
  const profile = trip.driver_profile;
  const vehicle = profile?.vehicle;
  const [isAsked, setAsked] = useState(false);
  const isMissing = !profile;
  // The first message after the acceptance can come before the gateway knows the profile, and it can take longer if identity is busy.
  useEffect(() => {
    if (!isMissing) return undefined;
    const ask = () =>
      void get('/v1/trips/{id}', { id: trip.id })
        .then(apply, () => undefined)
        .finally(() => setAsked(true));
    ask();
    const timer = setInterval(ask, PROFILE_EVERY_MS);
    return () => clearInterval(timer);
  }, [trip.id, trip.version, isMissing]);
  if (!profile) return isAsked ? <p class="hint">{t().noProfile}</p> : <div class="driver loading" />;
  return (
    <div class="driver">
      <span class="face" aria-hidden="true">
        {profile.first_name.charAt(0)}
      </span>
      <span>
        <strong translate={false}>{profile.first_name}</strong>
        {vehicle && <small>{[vehicle.colour, vehicle.make, vehicle.model].filter(Boolean).join(' ')}</small>}
      </span>
      {vehicle && <span class="plate" translate={false}>{vehicle.plate}</span>}
    </div>
  );
}

/** What the rider has told the driver. */
export function OwnNote({ trip: { note_to_driver: note } }: { trip: Trip }) {
  return note ? <p class="hint own-note">{t().yourNote(note)}</p> : null;
}
