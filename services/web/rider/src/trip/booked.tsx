/** A trip that is booked ahead: who will drive it, and how it is moved or cancelled, alone or with all later rides of its series. */
import { useEffect, useState } from 'preact/hooks';
import { get, post, type Schemas } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { amount, when } from '../../../shared/src/locale/local';
import { persistently } from '../../../shared/src/gateway/persistent';
import { problemText } from '../../../shared/src/locale/problems';
import { texts } from '../../../shared/src/locale/texts';
import { localText } from '../../../shared/src/locale/zone';
import { Dialog } from '../parts/dialog';
import { apply, type Trip } from './rides';

type Price = Schemas['MovePrice'];

const t = texts(
  {
    driver: (name: string) => `${name} will drive you.`,
    someone: 'A driver has accepted this ride.',
    move: 'Change the time',
    cancelAll: 'Cancel this and all later rides',
    date: 'Date',
    time: 'Pickup time',
    price: (fare: string, before: string) => `Price: ${fare}. Previously: ${before}.`,
    pricing: 'Calculating the price…',
    asked: 'We will ask your driver to confirm the new time. If they cannot, another driver will come.',
    save: 'Use this time',
    question: 'Cancel these rides?',
    all: (from: string) => `All rides in this series from ${from} onwards will be cancelled, free of charge.`,
    confirm: 'Cancel these rides',
    keep: 'Keep them',
    left: (count: number) => `${count === 1 ? 'One ride' : `${count} rides`} could not be cancelled. Look at your trips.`,
  },
  {
    driver: (name) => `${name} wird Sie fahren.`,
    someone: 'Ein Fahrer hat diese Fahrt zugesagt.',
    move: 'Zeit ändern',
    cancelAll: 'Diese und alle späteren Fahrten stornieren',
    date: 'Datum',
    time: 'Abholzeit',
    price: (fare, before) => `Preis: ${fare}. Bisher: ${before}.`,
    pricing: 'Der Preis wird berechnet …',
    asked: 'Ihr Fahrer wird gefragt, ob er dann kommen kann. Sonst fährt Sie jemand anders.',
    save: 'Diese Zeit verwenden',
    question: 'Diese Fahrten stornieren?',
    all: (from) => `Alle Fahrten dieser Serie ab ${from} werden storniert. Sie zahlen nichts.`,
    confirm: 'Diese Fahrten stornieren',
    keep: 'Behalten',
    left: (count) => `${count === 1 ? 'Eine Fahrt konnte' : `${count} Fahrten konnten`} nicht storniert werden. Sehen Sie bei Ihren Fahrten nach.`,
  },
);

interface Props {
  city: City;
  trip: Trip;
  moved: (trip: Trip) => void;
  /** Shows a text that stays when this trip is no longer booked. */
  say: (text: string) => void;
}

export function BookedTrip({ city, trip, moved, say }: Props) {
  const [dialog, setDialog] = useState<'move' | 'cancel'>();
  const name = trip.driver_profile?.first_name;
  const close = () => setDialog(undefined);
  return (
    <>
      {trip.promise && <p>{name ? t().driver(name) : t().someone}</p>}
      <button onClick={() => setDialog('move')}>{t().move}</button>
      {trip.series && <button onClick={() => setDialog('cancel')}>{t().cancelAll}</button>}
      {dialog === 'move' && <Move city={city} trip={trip} moved={moved} close={close} />}
      {dialog === 'cancel' && <CancelSeries city={city} trip={trip} say={say} close={close} />}
    </>
  );
}

/** Runs an action of a dialog, which closes after it. */
function useStep(close: () => void) {
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const run = (action: () => Promise<void>) => {
    setBusy(true);
    setProblem(undefined);
    action().then(close, (error: unknown) => {
      setProblem(problemText(error));
      setBusy(false);
    });
  };
  return { problem, isBusy, run };
}

function Move({ city, trip, moved, close }: { city: City; trip: Trip; moved: (trip: Trip) => void; close: () => void }) {
  const step = useStep(close);
  const [first, second] = localText(Date.parse(trip.pickup_at!), city.time_zone).split('T');
  const [date, setDate] = useState(first!);
  const [time, setTime] = useState(second!);
  const [price, setPrice] = useState<Price>();
  const [problem, setProblem] = useState<string>();
  const [tries, setTries] = useState(0);
  useEffect(() => {
    setPrice(undefined);
    setProblem(undefined);
    if (!date || !time) return undefined;
    const stop = new AbortController();
    post('/v1/bookings/move/prices', { trips: [trip.id], date, time }, { signal: stop.signal }).then(
      ({ trips, failed }) => {
        setPrice(trips[0]);
        setProblem(failed[0]?.detail);
      },
      (error: unknown) => !stop.signal.aborted && setProblem(problemText(error)),
    );
    return () => stop.abort();
  }, [trip.id, date, time, tries]);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    step.run(async () => {
      const wanted = { trips: [trip.id], date, time, quote_tokens: [price!.quote_token] };
      const { trips, failed } = await persistently(() => post('/v1/bookings/move', wanted));
      const [after] = trips;
      if (!after) {
        // The price can be too old.
        setTries((count) => count + 1);
        throw new Error(failed[0]?.detail);
      }
      apply(after);
      moved(after);
    });
  };
  return (
    <Dialog title={t().move} close={close}>
      <form onSubmit={submit}>
        <label>
          {t().date}
          <input type="date" required value={date} onInput={(event) => setDate(event.currentTarget.value)} />
        </label>
        <label>
          {t().time}
          <input type="time" required value={time} onInput={(event) => setTime(event.currentTarget.value)} />
        </label>
        <p role="status">{price ? t().price(amount(price.fare), amount(price.fare_before)) : !problem && t().pricing}</p>
        {trip.promise && <p class="hint">{t().asked}</p>}
        {(step.problem ?? problem) && <p role="alert">{step.problem ?? problem}</p>}
        <button class="main" disabled={step.isBusy || !price}>
          {t().save}
        </button>
      </form>
    </Dialog>
  );
}

function CancelSeries({ city, trip, say, close }: Omit<Props, 'moved'> & { close: () => void }) {
  const step = useStep(close);
  const confirm = () =>
    step.run(async () => {
      const trips = await later(trip);
      const cancelled = await persistently(() => post('/v1/bookings/cancel', { trips: trips.map((one) => one.id) }));
      cancelled.trips.forEach(apply);
      if (cancelled.failed.length > 0) say(t().left(cancelled.failed.length));
    });
  return (
    <Dialog title={t().question} close={close}>
      <p>{t().all(when(trip.pickup_at!, city.time_zone, 'moment'))}</p>
      {step.problem && <p role="alert">{step.problem}</p>}
      <button class="danger" disabled={step.isBusy} onClick={confirm}>
        {t().confirm}
      </button>
      <button onClick={close}>{t().keep}</button>
    </Dialog>
  );
}

/** This ride and the later ones of its series. */
async function later(trip: Trip): Promise<Trip[]> {
  const found: Trip[] = [];
  let next: string | undefined;
  do {
    // Each page needs the token of the one before.
    // oxlint-disable-next-line no-await-in-loop
    const page = await get('/v1/bookings', { query: { series: trip.series!, page_token: next } });
    found.push(...page.trips);
    next = page.next_page_token ?? undefined;
  } while (next);
  return found.filter((one) => Date.parse(one.pickup_at!) >= Date.parse(trip.pickup_at!));
}
