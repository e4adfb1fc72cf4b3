/** The button of a booked ride that begins only when the passenger is ready, such as the way home from a hospital. */
import { useState } from 'preact/hooks';
import { open } from '../../../shared/src/page/address';
import { post } from '../../../shared/src/gateway/api';
import { cityNow } from '../../../shared/src/gateway/cities';
import { persistently } from '../../../shared/src/gateway/persistent';
import { problemText } from '../../../shared/src/locale/problems';
import { apply, show, type Trip } from './rides';
import { t } from '../texts';

/** The trip service refuses it earlier, so that a ride of another day does not begin by mistake. */
const EARLIEST_MS = 12 * 3_600_000;

export function Ready({ trip }: { trip: Trip }) {
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  if (!trip.waits_for_call || Date.parse(trip.pickup_at!) - cityNow() > EARLIEST_MS) return null;
  const call = async () => {
    setBusy(true);
    try {
      apply(await persistently(() => post('/v1/trips/{id}/ready', undefined, { id: trip.id })));
      show(trip.id);
      open('/ride/');
    } catch (error) {
      setProblem(problemText(error));
      setBusy(false);
    }
  };
  return (
    <>
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy} onClick={() => void call()}>
        {trip.passenger ? t().isReady(trip.passenger.name) : t().ready}
      </button>
    </>
  );
}
