/** The receipt of a trip, and a tip for its driver. */
import { useEffect, useState } from 'preact/hooks';
import { ApiError, get, post, type Schemas } from '../../../shared/src/gateway/api';
import { inCell } from '../../../shared/src/gateway/cell';
import { lazy } from '../../../shared/src/page/lazy';
import { amount } from '../../../shared/src/locale/local';
import { problemText } from '../../../shared/src/locale/problems';
import { endedWithin, type Trip } from './rides';
import { t } from '../texts';
import { takesCards } from '../payment/wallet';

const TipChoice = lazy(async () => (await import('./tip-choice')).TipChoice);

/** For how many days after the ride a tip is possible, unless `tip_within_days` of payment is changed. */
const TIP_DAYS = 30;
/** A receipt is issued some seconds after the payment. */
const RECEIPT_EVERY_MS = 2_000;
/** After so many questions, the app does not promise a receipt any more, and asks less often. */
const RECEIPT_TRIES = 20;
const LATE_RECEIPT_EVERY_MS = 15_000;

type Payment = Schemas['IntentView'];
/** The amount is collected some seconds after the ride. */
const OPEN = new Set<Payment['state']>(['REQUIRES_HOLD', 'HELD', 'UNKNOWN', 'AWAITS_CASH', 'AWAITS_TERMINAL', 'AWAITS_BILLING']);
const PAYMENT_EVERY_MS = 2_000;

/**
 * The payment of a trip, as soon as it is settled. Without an id there is none. It is loaded again until it contains so many tips, and none of
 * them is unanswered.
 */
export function usePayment(id: string | undefined, tips = 0): Payment | undefined {
  const [payment, setPayment] = useState<Payment>();
  const isSettled = !!payment && !OPEN.has(payment.state);
  const isFinal = isSettled && tipsOf(payment).length >= tips && !tipsOf(payment).some(isUnanswered);
  useEffect(() => {
    if (isFinal || !id) return undefined;
    const load = () => void get('/v1/trips/{id}/payment', { id }).then(setPayment, () => undefined);
    load();
    const timer = setInterval(load, PAYMENT_EVERY_MS);
    return () => clearInterval(timer);
  }, [id, isFinal]);
  return isSettled ? payment : undefined;
}

type Charge = Schemas['ChargeView'];
/** All tips but the last one were refused. */
const tipsOf = (payment: Payment | undefined) => payment?.charges.filter((charge) => charge.kind === 'TIP') ?? [];
const isUnanswered = (charge: Charge) => charge.state === 'AWAITED' || charge.state === 'UNKNOWN';

export function Tip({ trip }: { trip: Trip }) {
  const [given, setGiven] = useState<{ tips: number; amount: Schemas['MoneyView'] }>();
  const payment = usePayment(trip.id, given?.tips);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const price = trip.charge ?? trip.fare;
  const tips = tipsOf(payment);
  const tip = tips.at(-1);
  const isJustGiven = !!given && tips.length < given.tips;
  if (tip && isUnanswered(tip) && payment?.confirm) {
    return (
      <section class="tips" role="status">
        <p>{t().confirmHint('')}</p>
        <a class="button main" href={payment.confirm.url}>
          {t().confirmPayment}
        </a>
      </section>
    );
  }
  const shown = isJustGiven ? given.amount : tip?.state !== 'REFUSED' ? tip?.amount : undefined;
  if (shown) {
    return (
      <p class="hint" role="status">
        {tip?.state === 'DONE' ? t().tipped(amount(shown)) : t().chargingTip(amount(shown))}
      </p>
    );
  }
  if (!takesCards.value || !endedWithin(TIP_DAYS, trip)) return null;
  if (!price || !payment) return <div class="tips" aria-hidden="true" />;
  const give = (value: Schemas['MoneyView']) => {
    setBusy(true);
    setProblem(undefined);
    post('/v1/trips/{id}/tip', { amount: value }, { id: trip.id })
      .then(
        () => setGiven({ tips: tips.length + 1, amount: value }),
        (error) => setProblem(problemText(error)),
      )
      .finally(() => setBusy(false));
  };
  return (
    <section class="tips" aria-labelledby="tip">
      <h2 id="tip">{t().tip(trip.driver_profile?.first_name)}</h2>
      <TipChoice trip={trip.id} price={price} isBusy={isBusy} give={give} />
      {problem && <p role="alert">{problem}</p>}
      {given && !problem && <p role="alert">{t().declined}</p>}
    </section>
  );
}

export function Receipt({ trip }: { trip: Trip }) {
  const [page, setPage] = useState<string | null>();
  useEffect(() => {
    let timer = 0;
    let tries = 0;
    const ask = () =>
      void get('/v1/trips/{id}/receipt', { id: trip.id }).then(
        (receipt) => setPage(inCell(receipt.page)),
        (error: ApiError) => {
          const isLater = error.status === 404 || error.status === 0 || error.status >= 500;
          const isLate = ++tries >= RECEIPT_TRIES;
          if (!isLater || isLate) setPage(null);
          if (isLater) timer = window.setTimeout(ask, isLate ? LATE_RECEIPT_EVERY_MS : RECEIPT_EVERY_MS);
        },
      );
    ask();
    return () => clearTimeout(timer);
  }, [trip.id]);
  if (page === null) return null;
  return page ? (
    <a class="button" href={page} target="_blank" rel="noopener">
      {t().receipt}
    </a>
  ) : (
    <button disabled>{t().receipt}</button>
  );
}
