/** Cancels or moves several booked trips, such as the rest of a series. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../shared/src/gateway/api';
import { money } from '../../../shared/src/locale/format';
import { persistently } from '../../../shared/src/gateway/persistent';
import { localText } from '../../../shared/src/locale/zone';
import { Ask, Reason, textOf } from '../parts/ask';
import { Waiting } from '../parts/layout';
import { useLoaded } from '../parts/data/load';
import { t } from '../locale/language';

export type Change = 'cancel' | 'move';

interface Props {
  change: Change;
  trips: Pick<Schemas['OperatorTripView'], 'id' | 'pickup_at'>[];
  zone: string;
  done: () => void;
  close: () => void;
}

export function ChangeBookings(props: Props) {
  return props.change === 'cancel' ? <Cancel {...props} /> : <Move {...props} />;
}

const nameOf = (trips: Props['trips']) => (trips.length === 1 ? t('the ride', 'Die Fahrt') : t(`${trips.length} rides`, `${trips.length} Fahrten`));

/** What became of the rides. */
function result(done: string, { trips, failed }: { trips: unknown[]; failed: { detail: string }[] }): string {
  const problems = failed.length > 0 ? t(` ${failed.length} did not change: ${failed[0]!.detail}.`, ` ${failed.length} blieben unverändert: ${failed[0]!.detail}.`) : '';
  return `${trips.length} ${trips.length === 1 ? t('ride is', 'Fahrt ist') : t('rides are', 'Fahrten sind')} ${done}.${problems}`;
}

function Cancel({ trips, done, close }: Props) {
  const title = t(`Cancel ${nameOf(trips)}`, `${nameOf(trips)} stornieren`);
  const submit = async (fields: FormData) => {
    const wanted = { trips: trips.map((trip) => trip.id), note: textOf(fields, 'note') };
    const cancelled = persistently(() => post('/v1/operator/bookings/cancel', wanted));
    return result(t('cancelled', 'storniert'), await cancelled.finally(done));
  };
  return (
    <Ask title={title} action={title} submit={submit} close={close}>
      <p>{t('The rider is not charged, and is notified about each ride.', 'Der Fahrgast zahlt nichts und bekommt für jede Fahrt eine Nachricht.')}</p>
      <Reason name="note" />
    </Ask>
  );
}

function Move({ trips, zone, done, close }: Props) {
  const first = localText(Date.parse(trips[0]!.pickup_at!), zone);
  const [date, setDate] = useState(first.slice(0, 10));
  const [time, setTime] = useState(first.slice(11));
  const wanted = { trips: trips.map((trip) => trip.id), time, ...(trips.length === 1 && { date }) };
  const prices = useLoaded(date && time ? `${date} ${time}` : undefined, (stop) => post('/v1/operator/bookings/move/prices', wanted, { signal: stop }));
  const priced = prices.value;
  const submit = async () => {
    const known = priced!.trips;
    const order = { ...wanted, trips: known.map((one) => one.trip), quote_tokens: known.map((one) => one.quote_token) };
    const moved = await persistently(() => post('/v1/operator/bookings/move', order)).finally(done);
    if (moved.trips.length === 0 && moved.failed[0]?.reason === 'QUOTE_EXPIRED') {
      prices.reload();
      throw new Error(t('The prices have expired. Review the new ones, then confirm again.', 'Die Preise sind abgelaufen. Prüfen Sie die neuen, und bestätigen Sie noch einmal.'));
    }
    return result(t('moved', 'verschoben'), { trips: moved.trips, failed: [...priced!.failed, ...moved.failed] });
  };
  return (
    <Ask title={t(`Move ${nameOf(trips)}`, `${nameOf(trips)} verschieben`)} action={t('Move', 'Verschieben')} submit={submit} close={close} isReady={!!priced && priced.trips.length > 0}>
      {trips.length === 1 && (
        <label>
          {t('Date', 'Datum')}
          <input type="date" required value={date} onInput={(event) => setDate(event.currentTarget.value)} />
        </label>
      )}
      <label>
        {t('New pickup time', 'Neue Abholzeit')}
        <input type="time" required value={time} onInput={(event) => setTime(event.currentTarget.value)} />
      </label>
      {priced ? <Prices priced={priced} /> : <Waiting problem={prices.problem} reload={prices.reload} />}
      <p class="hint">{t('An assigned driver is asked to confirm the new time. If it clashes with another of their rides, this one is released.', 'Ein zugeteilter Fahrer muss die neue Zeit bestätigen. Hat er dann eine andere Fahrt, wird diese wieder frei.')}</p>
    </Ask>
  );
}

function Prices({ priced }: { priced: Schemas['ChangedBookingsOfMovePrice'] }) {
  const currency = priced.trips[0]?.fare?.currency;
  const sum = (of: 'fare' | 'fare_before') => priced.trips.reduce((total, one) => total + (one[of]?.amount_minor ?? 0), 0);
  return (
    <>
      {currency && (
        <p role="status">
          {t('New price:', 'Neuer Preis:')} <b>{money({ currency, amount_minor: sum('fare') })}</b>{t(', previously', ', bisher')} {money({ currency, amount_minor: sum('fare_before') })}
        </p>
      )}
      {priced.failed.length > 0 && (
        <p role="alert">
          {priced.failed.length === 1 ? t('One ride', 'Eine Fahrt') : t(`${priced.failed.length} rides`, `${priced.failed.length} Fahrten`)} {t('cannot be moved:', 'nicht verschiebbar:')} {priced.failed[0]!.detail}
        </p>
      )}
    </>
  );
}
