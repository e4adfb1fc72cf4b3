/** A request that waits for the driver's answer. It covers the whole screen, so that nobody has to search while driving. */
import { useEffect, useState } from 'preact/hooks';
import { cityNow } from '../../../shared/src/gateway/cities';
import { amount, kilometres, minutes, when } from '../../../shared/src/locale/local';
import { useModal } from '../../../shared/src/page/modal';
import { texts } from '../../../shared/src/locale/texts';
import { FareReminder } from '../trip/fare-reminder';
import { Needs } from '../trip/needs';
import { Note } from '../trip/note';
import { Counts, Destination, Stops } from '../trip/order';
import { PlaceName } from '../trip/place-name';
import { OfferMap } from './offer-map';
import type { Offer, Shift } from './shift';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    title: 'New request',
    swap: 'Swap your trip for this one?',
    left: (seconds: number) => `${seconds} seconds left`,
    pay: 'You earn',
    about: 'You earn about',
    least: 'You earn at least',
    pickup: 'Pickup',
    away: (time: string) => `${time} away`,
    pickupAt: (time: string) => `Pickup at ${time}`,
    now: 'Pickup now',
    far: 'Long pickup',
    ride: 'Ride',
    accept: 'Accept',
    decline: 'Decline',
    lost: 'No connection. Your response is sent when you are back online.',
  },
  {
    title: 'Neuer Auftrag',
    swap: 'Ihren Auftrag gegen diesen tauschen?',
    left: (seconds) => `Noch ${seconds} Sekunden`,
    pay: 'Sie verdienen',
    about: 'Sie verdienen etwa',
    least: 'Sie verdienen mindestens',
    pickup: 'Abholung',
    away: (time) => `in ${time}`,
    pickupAt: (time) => `Abholung um ${time}`,
    now: 'Abholung sofort',
    far: 'Weite Anfahrt',
    ride: 'Fahrt',
    accept: 'Annehmen',
    decline: 'Ablehnen',
    lost: 'Keine Verbindung. Ihre Antwort wird gesendet, sobald sie wieder da ist.',
  },
);

const methods: () => Record<string, string> = texts(
  { CARD: 'Paid in the app', CASH: 'Cash', TERMINAL: 'Card in the car', ACCOUNT: 'On account' },
  { CARD: 'Zahlung in der App', CASH: 'Bar', TERMINAL: 'Karte im Wagen', ACCOUNT: 'Auf Rechnung' },
);

/** From here on, the driver should notice how far away the rider is. */
const FAR_S = 15 * 60;

export function OfferDialog({ shift, offer }: { shift: Shift; offer: Offer }) {
  const dialog = useModal();
  const { left, whole } = useSecondsLeft(offer);
  const { isBusy, problem, run } = useAction();
  const isLost = shift.connection.state.value === 'lost';
  // Otherwise the first button has the focus, and a key declines the request.
  useEffect(() => dialog.current?.focus(), [dialog]);
  useEffect(() => {
    // An answer on its way may still arrive in time, but not without a connection.
    if (left === 0 && (!isBusy || isLost)) shift.missOffer(offer);
  }, [shift, offer, left, isBusy, isLost]);
  const answer = (type: 'accept' | 'decline') => run(() => shift.command(type, offer.trip, { epoch: offer.epoch }));
  return (
    <dialog
      class="offer"
      ref={dialog}
      tabIndex={-1}
      aria-labelledby="offer-title"
      onCancel={(event) => event.preventDefault()}
      // Browsers close it all the same when the driver goes back twice. The request still waits for an answer.
      onClose={() => dialog.current?.showModal()}
    >
      <header>
        <h1 id="offer-title">{offer.is_swap && shift.trip.value ? t().swap : t().title}</h1>
        <p class="countdown" role="timer" aria-label={t().left(left)}>
          {left}
        </p>
      </header>
      <progress max={whole} value={left} aria-hidden="true" />
      <FareReminder shift={shift} />
      <p class="pay">
        <span>{!offer.dropoff ? t().least : offer.is_estimate ? t().about : t().pay}</span>
        <strong>{amount(offer.driver_pay)}</strong>
      </p>
      <p class="terms">
        <b data-booked={!!offer.pickup_at}>{offer.pickup_at ? t().pickupAt(when(offer.pickup_at, shift.city.time_zone)) : t().now}</b>
        <b>{methods()[offer.payment_method]}</b>
      </p>
      <OfferMap city={shift.city} offer={offer} />
      {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- The keys scroll it if the note is long. */}
      <div class="details" tabIndex={0}>
        <dl>
          <dt>{t().pickup}</dt>
          <dd>
            <strong>
              {t().away(minutes(offer.pickup_eta_s))}
              {offer.pickup_eta_s >= FAR_S && <span class="far">{t().far}</span>}
            </strong>
            <PlaceName city={shift.city} at={offer.pickup} chosen={offer.pickup_place} />
            <Counts order={offer} />
            <Needs city={shift.city} ids={offer.needs} />
          </dd>
          <dt>{t().ride}</dt>
          <dd>
            {offer.dropoff && (
              <strong>
                {minutes(offer.duration_s)}, {kilometres(offer.distance_m)}
              </strong>
            )}
            <Stops city={shift.city} stops={offer.stops} />
            <Destination city={shift.city} order={offer} />
          </dd>
        </dl>
        <Note text={offer.note_to_driver} />
      </div>
      {(problem ?? isLost) && <p role="alert">{isLost ? t().lost : problem}</p>}
      <div class="buttons">
        <button disabled={isBusy} onClick={() => answer('decline')}>
          {t().decline}
        </button>
        <button class="main" disabled={isBusy} onClick={() => answer('accept')}>
          {t().accept}
        </button>
      </div>
    </dialog>
  );
}

/** The seconds until the offer expires, and how many there were at first. */
function useSecondsLeft(offer: Offer): { left: number; whole: number } {
  const [whole] = useState(() => Math.max(1, secondsUntil(offer.expires_at)));
  const [left, setLeft] = useState(whole);
  useEffect(() => {
    const timer = setInterval(() => setLeft(secondsUntil(offer.expires_at)), 250);
    return () => clearInterval(timer);
  }, [offer.expires_at]);
  return { left, whole };
}

function secondsUntil(time: string | null): number {
  return Math.max(0, Math.ceil((Date.parse(time ?? '') - cityNow()) / 1000));
}
