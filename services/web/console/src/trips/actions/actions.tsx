/** What an operator can do with a trip: give it to a driver, change, start, complete, settle, cancel or refund it, and send messages. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { ChangeBookings } from '../../bookings/change';
import { HandOver } from '../../people/fleets/hand-over';
import { isOfHouse, may } from '../../people/fleets/me';
import type { LiveCity } from '../../live/feed';
import { Ask, Reason, textOf } from '../../parts/ask';
import { SendMessage } from '../../parts/message';
import { t } from '../../locale/language';
import { NoShowEvidence } from '../evidence';
import { Assign } from './assign';
import { Complete, COMPLETE } from './complete';
import { ChangeDestination } from './destination';
import { PAY_IN_CAR, PayInCar } from './pay-in-car';
import { callTrip, canBeCalled, READY } from './ready';
import { Refund } from './refund';
import { Settle, SETTLE } from './settle';
import './actions.css';

/** A trip of the list, of the live map, or of the trip's page. */
export type ActionTrip = Pick<Trip, 'id' | 'state' | 'driver' | 'fare' | 'dropoff'> & Partial<Pick<Trip, 'payment_method' | 'pickup_at' | 'is_street_ride' | 'waits_for_call' | 'is_payment_unconfirmed'>> & { rider?: string | null };

type Trip = Schemas['OperatorTripView'];
type State = Trip['state'];

const WITHOUT_DRIVER: ReadonlySet<State> = new Set(['SCHEDULED', 'REQUESTED', 'OFFERED']);
const BEFORE_RIDE: readonly State[] = ['REQUESTED', 'OFFERED', 'EN_ROUTE', 'ARRIVED'];

/** The actions that need only a reason. It is stored with the trip. */
const WITH_REASON = {
  reassign: {
    path: '/v1/operator/trips/{id}/reassign',
    states: ['EN_ROUTE', 'ARRIVED'],
    title: t('Find another driver', 'Anderen Fahrer suchen'),
    effect: t('The driver is unassigned, and the search restarts immediately.', 'Die Fahrt wird dem Fahrer entzogen und sofort neu vermittelt.'),
    done: t('Driver unassigned. Searching for another one.', 'Die Fahrt ist dem Fahrer entzogen und wird neu vermittelt.'),
  },
  start: {
    path: '/v1/operator/trips/{id}/start',
    states: ['EN_ROUTE', 'ARRIVED'],
    title: t('Start without code', 'Ohne Code beginnen'),
    effect: t('The ride starts immediately. Use this when the right passenger is on board but cannot give the code.', 'Die Fahrt beginnt sofort. Benutzen Sie das, wenn die richtige Person im Wagen sitzt und den Code nicht nennen kann.'),
    done: t('Ride started.', 'Die Fahrt hat begonnen.'),
  },
  noShow: {
    path: '/v1/operator/trips/{id}/no-show',
    states: ['ARRIVED'],
    title: t('Report a no-show', 'Fehlfahrt melden'),
    effect: t('The trip ends. The rider pays the fee even if the GPS track does not support it, unless the driver was late.', 'Die Fahrt endet. Der Fahrgast zahlt die Gebühr, auch wenn die GPS-Daten sie nicht belegen, außer der Fahrer kam zu spät.'),
    done: t('The trip has ended as a no-show.', 'Die Fahrt ist als Fehlfahrt beendet.'),
  },
  end: {
    path: '/v1/operator/trips/{id}/end',
    states: ['SCHEDULED', ...BEFORE_RIDE, 'IN_PROGRESS'],
    title: t('Cancel the trip', 'Fahrt stornieren'),
    effect: t('The trip ends, and the rider pays nothing.', 'Die Fahrt endet, und der Fahrgast zahlt nichts.'),
    done: t('The trip is cancelled, and the rider pays nothing.', 'Die Fahrt ist storniert, und der Fahrgast zahlt nichts.'),
  },
} as const satisfies Record<string, { path: string; states: readonly State[]; title: string; effect: string; done: string }>;

type Chosen = keyof typeof WITH_REASON | 'ready' | 'assign' | 'handover' | 'move' | 'destination' | 'complete' | 'payInCar' | 'settle' | 'refund' | 'driver' | 'rider';

export function Actions({ trip, city, changed }: { trip: ActionTrip; city: LiveCity; changed: () => void }) {
  const [chosen, setChosen] = useState<Chosen>();
  const close = () => setChosen(undefined);
  const { state, driver, rider } = trip;
  const isOpen = state !== 'COMPLETED' && state !== 'CANCELLED' && state !== 'EXPIRED';
  const dispatches = may('trips:write');
  const withReason = (key: keyof typeof WITH_REASON): [Chosen, string, boolean] => [key, WITH_REASON[key].title, dispatches && (WITH_REASON[key].states as readonly State[]).includes(state)];
  const destination = trip.dropoff ? t('Change destination', 'Ziel ändern') : t('Set the destination', 'Ziel eintragen');
  const offered: [Chosen, string, boolean][] = [
    ['ready', READY, dispatches && canBeCalled(trip, city.now())],
    ['assign', driver ? t('Reassign', 'Umvermitteln') : t('Assign a driver', 'Fahrer zuteilen'), dispatches && BEFORE_RIDE.includes(state)],
    ['handover', t('Offer to another fleet', 'Anderer Flotte anbieten'), dispatches && WITHOUT_DRIVER.has(state)],
    // Before the search, the part about the driver has this button.
    ['move', t('Reschedule', 'Verschieben'), dispatches && !!trip.pickup_at && (state === 'REQUESTED' || state === 'OFFERED')],
    withReason('reassign'),
    withReason('start'),
    withReason('noShow'),
    ['payInCar', PAY_IN_CAR, dispatches && isOpen && !!trip.is_payment_unconfirmed],
    ['destination', destination, dispatches && isOpen && !!driver],
    ['complete', COMPLETE, dispatches && state === 'IN_PROGRESS'],
    ['settle', SETTLE, isOfHouse() && dispatches && (state !== 'COMPLETED' || may('payments:write'))],
    ['refund', t('Refund', 'Erstatten'), isOfHouse() && may('payments:write') && trip.payment_method === 'CARD' && (state === 'COMPLETED' || state === 'CANCELLED')],
    ['driver', t('Message the driver', 'Nachricht an den Fahrer'), dispatches && isOpen && !!driver],
    ['rider', t('Message the rider', 'Nachricht an den Fahrgast'), dispatches && !!rider && !trip.is_street_ride],
    withReason('end'),
  ];
  return (
    <>
      <span class="actions trip-actions">
        {isOfHouse() && dispatches && isOpen && state !== 'IN_PROGRESS' && (
          <a class="button" href={`/console/book?edit=${trip.id}`}>
            {t('Edit the booking', 'Bestellung ändern')}
          </a>
        )}
        {offered.map(
          ([key, title, isPossible]) =>
            isPossible && (
              <button key={key} class={key === 'end' ? 'danger' : (key === 'assign' && !driver) || (key === 'ready' && trip.waits_for_call) ? 'main' : undefined} onClick={() => setChosen(key)}>
                {title}…
              </button>
            ),
        )}
      </span>
      {(chosen === 'reassign' || chosen === 'start' || chosen === 'noShow' || chosen === 'end') && <WithReason trip={trip.id} chosen={chosen} changed={changed} close={close} />}
      {chosen === 'ready' && (
        <Ask title={READY} action={t('Dispatch now', 'Jetzt vermitteln')} submit={() => callTrip(trip.id).finally(changed)} close={close}>
          <p>{t('The search starts immediately, at the booked price.', 'Die Suche beginnt sofort. Der gebuchte Preis bleibt.')}</p>
        </Ask>
      )}
      {chosen === 'move' && trip.pickup_at && <ChangeBookings change="move" trips={[{ id: trip.id, pickup_at: trip.pickup_at }]} zone={city.city.time_zone} done={changed} close={close} />}
      {chosen === 'destination' && <ChangeDestination city={city.city} trip={trip} title={destination} changed={changed} close={close} />}
      {chosen === 'complete' && <Complete trip={trip.id} city={city.city.id} changed={changed} close={close} />}
      {chosen === 'assign' && <Assign trip={trip.id} driver={driver} city={city} changed={changed} close={close} />}
      {chosen === 'handover' && <HandOver trip={trip.id} changed={changed} close={close} />}
      {chosen === 'payInCar' && <PayInCar trip={trip.id} city={city.city.id} changed={changed} close={close} />}
      {chosen === 'settle' && <Settle trip={trip.id} city={city.city.id} changed={changed} close={close} />}
      {chosen === 'refund' && <Refund trip={trip.id} changed={changed} close={close} />}
      {chosen === 'driver' && driver && <SendMessage to="driver" id={driver} trip={trip.id} close={close} />}
      {chosen === 'rider' && rider && <SendMessage to="rider" id={rider} trip={trip.id} close={close} />}
    </>
  );
}

interface WithReasonProps {
  trip: string;
  chosen: keyof typeof WITH_REASON;
  changed: () => void;
  close: () => void;
}

function WithReason({ trip, chosen, changed, close }: WithReasonProps) {
  const action = WITH_REASON[chosen];
  const submit = async (fields: FormData) => {
    // The trip may have changed also when the action was refused.
    await post(action.path, { note: textOf(fields, 'note') }, { id: trip }).finally(changed);
    return action.done;
  };
  return (
    <Ask title={action.title} action={action.title} submit={submit} close={close}>
      <p>{action.effect}</p>
      {chosen === 'noShow' && <NoShowEvidence trip={trip} />}
      <Reason name="note" />
    </Ask>
  );
}
