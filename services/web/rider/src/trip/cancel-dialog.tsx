/** Asks before a trip is cancelled, and says what it costs. */
import { useState } from 'preact/hooks';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { amount, when } from '../../../shared/src/locale/local';
import { problemText } from '../../../shared/src/locale/problems';
import { Dialog } from '../parts/dialog';
import { cancel, type Trip } from './rides';
import { t } from '../texts';

/** The rule is in services/trip/src/domain/cancellation.rs. Only the service knows whether the driver is late. */
function cost(city: City, trip: Trip): string {
  const product = city.products.find((one) => one.id === trip.product);
  if (!trip.accepted_at || !product || product.cancellation_fee.amount_minor === 0) return t().cancelFree;
  const freeUntil = Date.parse(trip.accepted_at) + product.free_cancellation_s * 1000;
  if (cityNow() < freeUntil) return t().cancelFreeUntil(when(freeUntil, city.time_zone));
  return t().cancelCosts(amount(product.cancellation_fee));
}

export function CancelDialog({ city, trip, close }: { city: City; trip: Trip; close: () => void }) {
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const confirm = (reason: 'CHANGED_MIND' | 'WAITED_TOO_LONG') => {
    setBusy(true);
    cancel(trip, reason).then(close, (error) => {
      setProblem(problemText(error));
      setBusy(false);
    });
  };
  return (
    <Dialog title={t().cancelQuestion} close={close}>
      <p>{cost(city, trip)}</p>
      {problem && <p role="alert">{problem}</p>}
      <button class="danger" disabled={isBusy} onClick={() => confirm('CHANGED_MIND')}>
        {t().changedMind}
      </button>
      {trip.state !== 'SCHEDULED' && (
        <button class="danger" disabled={isBusy} onClick={() => confirm('WAITED_TOO_LONG')}>
          {t().waitedTooLong}
        </button>
      )}
      <button onClick={close}>{t().keepTrip}</button>
    </Dialog>
  );
}
