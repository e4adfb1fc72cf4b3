/** Ends a ride: what the taximeter shows, tolls and other costs, and how the passenger has paid in the car. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { get } from '../../../shared/src/gateway/api';
import { metresBetween, type City } from '../../../shared/src/gateway/cities';
import type { Money } from '../../../shared/src/locale/format';
import { amount, kilometres, minutes } from '../../../shared/src/locale/local';
import { useModal } from '../../../shared/src/page/modal';
import { texts } from '../../../shared/src/locale/texts';
import { inCash, minorOf } from './bill';
import { Confirm } from '../parts/confirm';
import { useDrivenPrice } from './driven-price';
import { position } from '../shift/position';
import type { Shift, Trip } from '../shift/shift';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    shown: (currency: string) => `Meter amount (${currency})`,
    estimate: (sum: string) => `The estimate was ${sum}.`,
    soFar: 'Fare so far',
    estimated: (distance: string) => `GPS data is missing, so ${distance} of the route is estimated.`,
    costs: 'Tolls and extras',
    toll: 'Toll',
    atMost: (sum: string) => `At most ${sum}`,
    wrongCost: (name: string, sum: string) => `${name}: enter an amount of at most ${sum}.`,
    complete: 'Complete the ride',
    completeHere: (distance: string) => `You are still ${distance} from the destination. Complete the ride here?`,
    byCard: 'The passenger pays by card',
    charge: 'Enter this amount on the card terminal',
    paid: 'Paid by card in the car',
    cash: (sum: string) => `Cash instead: ${sum}`,
    back: 'Back',
    unpaid: 'The passenger has not paid',
    unpaidQuestion: 'End the ride as unpaid? The rider then owes the fare, and the office is told.',
    implausible: (sum: string) => `${sum} is far from the estimate. Does the meter show this amount?`,
  },
  {
    shown: (currency) => `Betrag auf dem Taxameter (${currency})`,
    estimate: (sum) => `Geschätzt waren ${sum}.`,
    soFar: 'Preis bisher',
    estimated: (distance) => `Es fehlen GPS-Daten. ${distance} sind deshalb entlang der Straßen geschätzt.`,
    costs: 'Maut und Auslagen',
    toll: 'Maut',
    atMost: (sum) => `Höchstens ${sum}`,
    wrongCost: (name, sum) => `${name}: Geben Sie einen Betrag bis ${sum} ein.`,
    complete: 'Fahrt beenden',
    completeHere: (distance) => `Sie sind noch ${distance} vom Ziel entfernt. Die Fahrt hier beenden?`,
    byCard: 'Der Fahrgast zahlt mit Karte',
    charge: 'Geben Sie diesen Betrag am Kartenterminal ein',
    paid: 'Mit Karte im Wagen bezahlt',
    cash: (sum) => `Doch bar: ${sum}`,
    back: 'Zurück',
    unpaid: 'Der Fahrgast hat nicht bezahlt',
    unpaidQuestion: 'Die Fahrt als unbezahlt beenden? Der Fahrgast schuldet dann den Preis, und die Zentrale erfährt es.',
    implausible: (sum) => `${sum} weicht stark von der Schätzung ab. Zeigt das Taxameter diesen Betrag?`,
  },
);

/** Within this distance, the ride ends at its destination. */
const AT_DESTINATION_M = 400;

type PaidWith = 'CASH' | 'TERMINAL';
type Question = { kind: 'far'; metres: number; byCard: boolean } | { kind: 'implausible'; byCard: boolean } | { kind: 'card'; fare: number } | { kind: 'unpaid' };

/** A city that names no costs has the toll, with an English name. */
export const costName = (name: string) => (name === 'Toll' ? t().toll : name);

interface Props {
  shift: Shift;
  trip: Trip;
  /** The class of the button. */
  look: string;
  /** Another button in its row. */
  beside: ComponentChildren;
  /** On the way, the fields stand below the button, so that the map has their space. */
  isDriving: boolean;
}

export function Complete({ shift, trip, look, beside, isDriving }: Props) {
  const { city } = shift;
  const { isBusy, problem, run } = useAction();
  const [meterText, setMeterText] = useState('');
  const [costTexts, setCostTexts] = useState<Record<string, string>>({});
  const [question, setQuestion] = useState<Question>();
  const driven = useDrivenPrice(trip);
  const currency = trip.fare?.currency ?? 'EUR';
  const money = (minor: number): Money => ({ amount_minor: minor, currency });
  const hasTaximeter = !!trip.meter && !trip.meter.is_by_way;
  const metered = hasTaximeter ? minorOf(meterText, currency) : undefined;
  const costs = city.extras.map((extra) => ({ extra, minor: minorOf(costTexts[extra.id]?.trim() || '0', currency) }));
  const wrong = costs.find(({ extra, minor }) => minor === undefined || minor > extra.max.amount_minor)?.extra;
  const added = costs.reduce((sum, cost) => sum + (cost.minor ?? 0), trip.waiting_fee?.amount_minor ?? 0);
  const isImplausible = !!metered && (metered < (trip.metered_min?.amount_minor ?? 0) || metered > (trip.metered_max?.amount_minor ?? Infinity));
  const isBlocked = isBusy || !!wrong || (hasTaximeter && !metered);
  // On the way the taximeter's field is out of view. A tap on the button makes the browser ask for it.
  const leadsToField = isDriving && hasTaximeter && !meterText;

  const complete = async (fare: number | undefined, paidWith?: PaidWith | 'UNPAID') => {
    const at = position.peek();
    await shift.outbox.add('complete', trip.id, {
      ...(at && { position: { lat: at.lat, lon: at.lon } }),
      metered: trip.meter && fare !== undefined ? money(fare) : null,
      costs: costs.flatMap(({ extra, minor }) => (minor ? [{ kind: extra.id, amount: money(minor) }] : [])),
      paid_with: paidWith ?? null,
      ...(isImplausible && paidWith !== 'UNPAID' && { is_amount_confirmed: true }),
    });
  };
  const finish = (byCard: boolean) => {
    setQuestion(undefined);
    run(async () => {
      if (!byCard) return complete(metered);
      const price = trip.meter?.is_by_way ? (await get('/v1/trips/{id}/driven-price', { id: trip.id })).price : trip.fare;
      return setQuestion({ kind: 'card', fare: metered ?? price?.amount_minor ?? 0 });
    });
  };
  const ask = (byCard: boolean) => {
    // With a meter, the passenger pays only for the way up to here.
    const metres = !trip.meter && position.value && trip.dropoff ? metresBetween(position.value, trip.dropoff) : 0;
    if (metres > AT_DESTINATION_M) setQuestion({ kind: 'far', metres, byCard });
    else if (isImplausible) setQuestion({ kind: 'implausible', byCard });
    else finish(byCard);
  };
  const close = () => setQuestion(undefined);
  const entries = (
    <>
      {hasTaximeter && (
        <label>
          {t().shown(currency)}
          <input
            class="code"
            name="metered"
            inputMode="decimal"
            autocomplete="off"
            required
            value={meterText}
            aria-invalid={!!problem}
            onInput={(event) => setMeterText(event.currentTarget.value)}
          />
        </label>
      )}
      {hasTaximeter && trip.dropoff && <p class="hint">{t().estimate(amount(trip.fare))}</p>}
      <Costs city={city} typed={costTexts} wrong={wrong?.id} change={setCostTexts} />
    </>
  );
  return (
    <>
      <form
        class="complete"
        onSubmit={(event) => {
          event.preventDefault();
          ask(trip.payment_method === 'TERMINAL');
        }}
      >
        {driven && (
          <p class="pay">
            <span>
              {t().soFar}
              <small>
                {kilometres(driven.distance_m)}, {minutes(driven.duration_s)}
              </small>
            </span>
            <strong>{amount(driven.price)}</strong>
          </p>
        )}
        {!!driven?.estimated_m && <p class="hint">{t().estimated(kilometres(driven.estimated_m))}</p>}
        {!isDriving && entries}
        <div class={look ? 'steps' : 'ways-out'}>
          {wrong && <p role="alert">{t().wrongCost(costName(wrong.name), amount(wrong.max))}</p>}
          {problem && <p role="alert">{problem}</p>}
          {beside}
          <button class={look} disabled={isBlocked && !leadsToField}>
            {t().complete}
          </button>
        </div>
        {look && <div class="fold" />}
        {isDriving && entries}
        {trip.payment_method === 'CASH' && city.terminal && (
          <button type="button" disabled={isBlocked} onClick={() => ask(true)}>
            {t().byCard}
          </button>
        )}
        {(trip.payment_method === 'CASH' || trip.payment_method === 'TERMINAL') && (
          <button type="button" class="quiet" disabled={isBlocked} onClick={() => setQuestion({ kind: 'unpaid' })}>
            {t().unpaid}
          </button>
        )}
      </form>
      {question?.kind === 'far' && (
        <Confirm question={t().completeHere(kilometres(question.metres))} answer={t().complete} yes={() => finish(question.byCard)} no={close} />
      )}
      {question?.kind === 'implausible' && <Confirm question={t().implausible(amount(money(metered ?? 0)))} answer={t().complete} yes={() => finish(question.byCard)} no={close} />}
      {question?.kind === 'unpaid' && (
        <Confirm
          question={t().unpaidQuestion}
          answer={t().complete}
          yes={() => {
            close();
            run(() => complete(metered, 'UNPAID'));
          }}
          no={close}
        />
      )}
      {question?.kind === 'card' && (
        <CardPayment
          city={city}
          total={money(question.fare + added)}
          paid={(paidWith) => {
            close();
            run(() => complete(question.fare, paidWith));
          }}
          close={close}
        />
      )}
    </>
  );
}

interface CostsProps {
  city: City;
  typed: Record<string, string>;
  /** The kind whose amount cannot be sent. */
  wrong: string | undefined;
  change: (typed: Record<string, string>) => void;
}

function Costs({ city, typed, wrong, change }: CostsProps) {
  if (city.extras.length === 0) return null;
  return (
    <details class="costs">
      <summary>{t().costs}</summary>
      {city.extras.map((extra) => (
        <label key={extra.id}>
          {costName(extra.name)} ({extra.max.currency})
          <input
            inputMode="decimal"
            autocomplete="off"
            placeholder={t().atMost(amount(extra.max))}
            value={typed[extra.id] ?? ''}
            aria-invalid={wrong === extra.id}
            onInput={(event) => change({ ...typed, [extra.id]: event.currentTarget.value })}
          />
        </label>
      ))}
    </details>
  );
}

function CardPayment({ city, total, paid, close }: { city: City; total: Money; paid: (paidWith: PaidWith) => void; close: () => void }) {
  const dialog = useModal();
  return (
    <dialog class="confirm" ref={dialog} aria-labelledby="charge" onClose={close}>
      <p class="pay" id="charge">
        <span>{t().charge}</span> <strong>{amount(total)}</strong>
      </p>
      <button class="main step" onClick={() => paid('TERMINAL')}>
        {t().paid}
      </button>
      {city.cash && (
        <button onClick={() => paid('CASH')}>{t().cash(amount({ ...total, amount_minor: inCash(total.amount_minor, city.cash_step_minor) }))}</button>
      )}
      <button class="quiet" onClick={close}>
        {t().back}
      </button>
    </dialog>
  );
}
