/** Rides that are booked ahead: those that the driver has promised, with the question to confirm them, and those that they can promise. */
import { useCallback, useEffect, useState } from 'preact/hooks';
import { get, post, type Schemas } from '../../shared/src/gateway/api';
import { cityNow, metresBetween, type City } from '../../shared/src/gateway/cities';
import { LoadingRows } from '../../shared/src/page/lazy';
import { amount, kilometres, when } from '../../shared/src/locale/local';
import { Problem } from '../../shared/src/page/problem';
import { texts } from '../../shared/src/locale/texts';
import { Needs } from './trip/needs';
import { Note } from './trip/note';
import { Page } from './parts/page';
import { Counts, Destination, Stops } from './trip/order';
import { PlaceName } from './trip/place-name';
import { driverProblem } from './problems';
import { useAction } from './parts/use-action';

type Trip = Schemas['TripView'];

const t = texts(
  {
    title: 'Pre-bookings',
    mine: 'Your rides',
    open: 'Available rides',
    none: 'No pre-bookings match your vehicle.',
    promise: 'Accept pre-booking',
    confirm: 'Confirm',
    confirmUntil: (time: string) => `Confirm this ride by ${time}, or it goes to another driver.`,
    confirmed: 'Confirmed. You will get the request a few minutes before you need to leave.',
    promised: 'We will ask you to confirm about an hour before the pickup.',
    withdraw: 'Release job',
    more: 'Show more',
    onCall: 'Will-call: the ride starts when the passenger calls. The time is an estimate.',
    earns: (pay: string) => `You earn ${pay}`,
    earnsAtLeast: (pay: string) => `You earn at least ${pay}`,
    straight: (way: string) => `${way} as the crow flies`,
  },
  {
    title: 'Vorbestellungen',
    mine: 'Ihre Fahrten',
    open: 'Fahrten ohne Fahrer',
    none: 'Es gibt keine Vorbestellung, die zu Ihrem Wagen passt.',
    promise: 'Ich übernehme die Fahrt',
    confirm: 'Bestätigen',
    confirmUntil: (time) => `Bestätigen Sie diese Fahrt bis ${time}, sonst bekommt sie jemand anders.`,
    confirmed: 'Bestätigt. Einige Minuten vor der Abfahrt bekommen Sie den Auftrag.',
    promised: 'Etwa eine Stunde vor der Abholung fragen wir Sie, ob Sie kommen.',
    withdraw: 'Auftrag zurückgeben',
    more: 'Mehr zeigen',
    onCall: 'Auf Abruf: Die Fahrt beginnt, wenn der Fahrgast anruft. Die Zeit ist geschätzt.',
    earns: (pay) => `Sie verdienen ${pay}`,
    earnsAtLeast: (pay) => `Sie verdienen mindestens ${pay}`,
    straight: (way) => `${way} Luftlinie`,
  },
);

/** The driver has this much time between the reminder and the last moment to confirm. */
const REMINDER_MS = 20 * 60_000;

export function Bookings({ city }: { city: City }) {
  const [mine, setMine] = useState<Trip[]>();
  const [open, setOpen] = useState<Trip[]>();
  const [next, setNext] = useState<string | null>(null);
  const [problem, setProblem] = useState<string>();
  const load = useCallback(
    async (token?: string) => {
      // A second tap must not add the same rides again.
      setNext(null);
      try {
        const [own, free] = await Promise.all([get('/v1/driver/promises'), get('/v1/driver/bookings', { query: { city: city.id, page_token: token } })]);
        setMine(own.trips);
        setOpen((before) => [...(token ? (before ?? []) : []), ...free.trips]);
        setNext(free.next_page_token ?? null);
        setProblem(undefined);
      } catch (error) {
        setProblem(driverProblem(error));
      }
    },
    [city],
  );
  useEffect(() => void load(), [load]);
  return (
    <Page title={t().title}>
      <Problem text={problem} again={() => void load()} />
      {!open && !problem && <LoadingRows />}
      {mine && mine.length > 0 && (
        <section aria-labelledby="mine">
          <h2 id="mine">{t().mine}</h2>
          {mine.map((trip) => (
            <Booking key={trip.id} city={city} trip={trip} changed={load} />
          ))}
        </section>
      )}
      {open && (
        <section aria-labelledby="open">
          <h2 id="open">{t().open}</h2>
          {open.length === 0 && <p class="card">{t().none}</p>}
          {open.map((trip) => (
            <Booking key={trip.id} city={city} trip={trip} changed={load} />
          ))}
          {next && <button onClick={() => void load(next)}>{t().more}</button>}
        </section>
      )}
    </Page>
  );
}

function Booking({ city, trip, changed }: { city: City; trip: Trip; changed: () => Promise<void> }) {
  const { isBusy, problem, run } = useAction();
  const { promise } = trip;
  const act = (path: '/v1/trips/{id}/promise' | '/v1/trips/{id}/promise/confirm' | '/v1/trips/{id}/promise/withdraw') =>
    run(async () => {
      // The ride may be gone, so the list is loaded also after a refusal.
      await post(path, {}, { id: trip.id }).finally(changed);
    });
  return (
    <article class="card booking">
      <header>
        <h3>{when(trip.pickup_at!, city.time_zone, 'moment')}</h3>
        {trip.driver_earns && <strong>{(trip.dropoff ? t().earns : t().earnsAtLeast)(amount(trip.driver_earns))}</strong>}
      </header>
      <ol>
        <li>
          <PlaceName city={city} at={trip.pickup} chosen={trip.pickup_place} isRough={!promise} />
        </li>
        <li>
          <Stops city={city} stops={trip.stops} />
          <Destination city={city} order={trip} isRough={!promise} />
        </li>
      </ol>
      {trip.pickup && trip.dropoff && <p class="hint">{t().straight(kilometres(metresBetween(trip.pickup, trip.dropoff)))}</p>}
      {trip.passenger_name && <p>{trip.passenger_name}</p>}
      {trip.waits_for_call && <p class="hint">{t().onCall}</p>}
      <Counts order={trip} />
      <Needs city={city} ids={trip.needs} />
      <Note text={trip.pickup_place?.note ?? null} />
      <Note text={trip.note_to_driver} />
      {promise && <p class="hint">{promise.confirmed ? t().confirmed : isAsked(promise) ? t().confirmUntil(when(promise.confirm_until!, city.time_zone, 'moment')) : t().promised}</p>}
      {problem && <p role="alert">{problem}</p>}
      <div class="buttons">
        {!promise && (
          <button class="main" disabled={isBusy} onClick={() => act('/v1/trips/{id}/promise')}>
            {t().promise}
          </button>
        )}
        {promise && (
          <button disabled={isBusy} onClick={() => act('/v1/trips/{id}/promise/withdraw')}>
            {t().withdraw}
          </button>
        )}
        {promise && !promise.confirmed && (
          <button class="main" disabled={isBusy} onClick={() => act('/v1/trips/{id}/promise/confirm')}>
            {t().confirm}
          </button>
        )}
      </div>
    </article>
  );
}

/** The question comes with the reminder. Until then, drivers can confirm on their own. */
const isAsked = ({ confirm_until: until }: NonNullable<Trip['promise']>) => !!until && Date.parse(until) - cityNow() < REMINDER_MS;
