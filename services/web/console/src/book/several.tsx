/**
 * Several rides at once: on some days of the week until a date, such as a patient's way to the dialysis, or one ride and its way back.
 * Each ride has the price of its own time.
 */
import { useEffect } from 'preact/hooks';
import { post, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime, money } from '../../../shared/src/locale/format';
import { persistently } from '../../../shared/src/gateway/persistent';
import { localText } from '../../../shared/src/locale/zone';
import type { LiveCity } from '../live/feed';
import { useLoaded } from '../parts/data/load';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import type { OrderFields, QuoteFields } from './ride';

const DAYS = [
  ['MON', t('Mon', 'Mo')],
  ['TUE', t('Tue', 'Di')],
  ['WED', t('Wed', 'Mi')],
  ['THU', t('Thu', 'Do')],
  ['FRI', t('Fri', 'Fr')],
  ['SAT', t('Sat', 'Sa')],
  ['SUN', t('Sun', 'So')],
] as const;
type Day = (typeof DAYS)[number][0];

/** Prices are requested again this long before they expire. */
const RENEW_MS = 20_000;

/** When the rides are, as the fields have it. */
export interface Plan {
  from: string;
  until: string;
  days: Day[];
  time: string;
  /** The time of the way back; empty without one. */
  back: string;
  /** Whether the way back begins only when the passenger calls. */
  backWaitsForCall: boolean;
  skipHolidays: boolean;
}

/** Tomorrow at eight, once. */
export function firstPlan(now: number, zone: string): Plan {
  const date = localText(now + 24 * 3_600_000, zone).slice(0, 10);
  return { from: date, until: date, days: [], time: '08:00', back: '', backWaitsForCall: false, skipHolidays: false };
}

export function PlanFields({ plan, change, today }: { plan: Plan; change: (plan: Plan) => void; today: string }) {
  const set = <K extends keyof Plan>(key: K, value: Plan[K]) => change({ ...plan, [key]: value });
  const toggle = (day: Day) => set('days', plan.days.includes(day) ? plan.days.filter((one) => one !== day) : [...plan.days, day]);
  return (
    <div class="plan">
      <div class="pair">
        <label>
          {t('From', 'Von')}
          <input
            type="date"
            name="from"
            required
            min={today}
            value={plan.from}
            onInput={({ currentTarget: { value } }) => change({ ...plan, from: value, until: plan.until < value ? value : plan.until })}
          />
        </label>
        <label>
          {t('Until', 'Bis')}
          <input type="date" name="until" required min={plan.from} value={plan.until} onInput={(event) => set('until', event.currentTarget.value)} />
        </label>
      </div>
      <fieldset class="days">
        <legend>{t('On', 'Am')}</legend>
        {DAYS.map(([day, name]) => (
          <label key={day} class="choice">
            <input type="checkbox" checked={plan.days.includes(day)} onChange={() => toggle(day)} /> {name}
          </label>
        ))}
        <small class="hint">{plan.days.length === 0 && t('Every day', 'Jeden Tag')}</small>
      </fieldset>
      <div class="pair">
        <label>
          {t('Pickup at', 'Abholung um')}
          <input type="time" name="time" required value={plan.time} onInput={(event) => set('time', event.currentTarget.value)} />
        </label>
        <label>
          {t('Return at', 'Rückfahrt um')}
          <input type="time" name="back" value={plan.back} onInput={(event) => set('back', event.currentTarget.value)} />
          <small class="hint">{t('Leave empty for one-way trips.', 'Ohne Rückfahrt leer lassen.')}</small>
        </label>
      </div>
      {plan.back && (
        <label class="choice">
          <input type="checkbox" checked={plan.backWaitsForCall} onChange={() => set('backWaitsForCall', !plan.backWaitsForCall)} /> {t('The return trip is will-call', 'Rückfahrt auf Abruf')}
        </label>
      )}
      <label class="choice">
        <input type="checkbox" checked={plan.skipHolidays} onChange={() => set('skipHolidays', !plan.skipHolidays)} /> {t('Skip public holidays', 'Nicht an Feiertagen')}
      </label>
    </div>
  );
}

function planFields({ from, until, days, time, back, skipHolidays }: Plan) {
  return { from, until, days, time, skip_holidays: skipHolidays, ...(back && { back }) };
}

/** The prices of the rides, as soon as everything that they depend on is known. */
export function usePrices(live: LiveCity, wanted: { phone: string; ride: QuoteFields; plan: Plan } | undefined) {
  const body = wanted && { phone: wanted.phone, series: { ...wanted.ride, ...planFields(wanted.plan) } };
  const key = body && JSON.stringify(body);
  const loaded = useLoaded(key, async () => ({ key, priced: await persistently(() => post('/v1/operator/series/quotes', body!)) }));
  const priced = loaded.value?.key === key ? loaded.value?.priced : undefined;
  const renew = loaded.reload;
  useEffect(() => {
    const expires = priced?.rides[0]?.quote.expires_at;
    if (!expires) return undefined;
    const left = (Date.parse(expires) - live.now()) / live.speed.value - RENEW_MS;
    const timer = setTimeout(renew, Math.max(left, 1000));
    return () => clearTimeout(timer);
  }, [priced, live, renew]);
  return { priced, problem: key ? loaded.problem : undefined, isWanted: !!key, renew };
}

/** The text of the button that books. */
export function seriesText({ rides: { length } }: Schemas['PricedSeries']): string {
  return length === 1 ? t('Book 1 ride', '1 Fahrt bestellen') : t(`Book ${length} rides`, `${length} Fahrten bestellen`);
}

export function Prices({ prices: { priced, problem, isWanted }, zone }: { prices: ReturnType<typeof usePrices>; zone: string }) {
  if (problem) return <p role="alert">{problemText(problem)}</p>;
  if (!priced) {
    return (
      <p id="price" class="price" role="status">
        {isWanted ? t('Calculating prices…', 'Die Preise werden berechnet…') : t('Enter the caller, pickup and destination to see the price.', 'Der Preis erscheint, wenn Anrufer, Abholort und Ziel bekannt sind.')}
      </p>
    );
  }
  return (
    <div id="price" role="status">
      <p class="price">
        <b>{money(priced.total)}</b> {t('for', 'für')} {priced.rides.length} {priced.rides.length === 1 ? t('ride', 'Fahrt') : t('rides', 'Fahrten')}
      </p>
      <details>
        <summary>{t('All rides', 'Alle Fahrten')}</summary>
        <ol class="rides">
          {priced.rides.map((ride) => (
            <li key={ride.pickup_at + ride.is_back}>
              {clockTime(ride.pickup_at, zone, 'weekday').slice(0, 3)} {clockTime(ride.pickup_at, zone, 'date')} {ride.is_back && t('(return)', '(Rückfahrt)')} {money(ride.quote.price)}
            </li>
          ))}
        </ol>
      </details>
    </div>
  );
}

export type BookedSeries = Awaited<ReturnType<typeof bookSeries>>;

interface Order {
  phone: string;
  name?: string;
  order: OrderFields;
  plan: Plan;
}

export async function bookSeries(priced: Schemas['PricedSeries'], { order, plan, ...caller }: Order) {
  const series = {
    ...order,
    rides: priced.rides.map((ride) => ({ quote_token: ride.quote.token, pickup_at: ride.pickup_at, is_back: ride.is_back })),
    back_waits_for_call: !!plan.back && plan.backWaitsForCall,
  };
  // Until there is an answer, the order may not have reached the gateway.
  const askBeforeClosing = (event: BeforeUnloadEvent) => event.preventDefault();
  addEventListener('beforeunload', askBeforeClosing);
  try {
    return await persistently(() => post('/v1/operator/series', { ...caller, series }));
  } finally {
    removeEventListener('beforeunload', askBeforeClosing);
  }
}

/** What the operator can tell the caller after the booking. */
export function SeriesResult({ booked, name, zone }: { booked: BookedSeries; name: string; zone: string }) {
  return (
    <section class="card part booked" aria-label={t('Last booking', 'Letzte Bestellung')}>
      <p role="status">
        <b>
          {booked.trips.length} {booked.trips.length === 1 ? t('ride', 'Fahrt') : t('rides', 'Fahrten')} {t('booked for', 'bestellt für')} {name}.
        </b>{' '}
        {booked.trips.some((trip) => trip.waits_for_call)
          ? t('Outbound trips are dispatched automatically, and return trips when the passenger calls.', 'Hinfahrten werden automatisch vermittelt, Rückfahrten auf Abruf.')
          : t('Dispatched automatically.', 'Jede Fahrt wird automatisch vermittelt.')}
      </p>
      {booked.failed.length > 0 && (
        <div role="alert">
          <p>{t('These rides could not be booked:', 'Diese Fahrten sind nicht bestellt:')}</p>
          <ul>
            {booked.failed.map((ride) => (
              <li key={ride.pickup_at}>
                {clockTime(ride.pickup_at, zone, 'date')}: {ride.detail}
              </li>
            ))}
          </ul>
        </div>
      )}
      <p class="links">
        <a href={`/console/trips?show=booked&series=${booked.series}`}>{t('View series', 'Serie öffnen')}</a>
      </p>
    </section>
  );
}
