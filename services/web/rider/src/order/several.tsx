/** Books several rides at once: on some days of the week until a date, or one ride and the way back. */
import { useEffect, useState } from 'preact/hooks';
import { open, redirect } from '../../../shared/src/page/address';
import { ApiError, post, type Schemas } from '../../../shared/src/gateway/api';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { amount, when } from '../../../shared/src/locale/local';
import { persistently } from '../../../shared/src/gateway/persistent';
import { problemText } from '../../../shared/src/locale/problems';
import { locale, texts } from '../../../shared/src/locale/texts';
import { localText } from '../../../shared/src/locale/zone';
import { NoteField } from './note-field';
import { PageFrame } from '../parts/page';
import { change, keepPlaces, plan } from './plan';
import { largeEnough, orderFields, quoteFields } from './request';
import { apply } from '../trip/rides';
import { cards, loadWallet, paysInCar } from '../payment/wallet';
import { PlannedWay, priceText } from '../places/way';
import '../payment/business-problems';

const t = texts(
  {
    title: 'Repeat booking',
    from: 'From',
    until: 'Until',
    days: 'On',
    everyDay: 'Every day',
    time: 'Pickup time',
    back: 'Return at',
    noBack: 'Leave empty for one-way trips.',
    backWaits: 'Start the return trip only when I am ready',
    holidays: 'Skip public holidays',
    price: 'Show the price',
    total: (count: number, sum: string) => `${count} rides for ${sum}`,
    book: 'Book these rides',
    paidBy: (name: string) => `Billed to ${name}`,
    needsCard: 'Add a card first, or choose cash.',
    failed: (count: number) => `${count} rides could not be booked. The others are booked.`,
  },
  {
    title: 'Mehrere Fahrten',
    from: 'Von',
    until: 'Bis',
    days: 'Am',
    everyDay: 'Jeden Tag',
    time: 'Abholzeit',
    back: 'Rückfahrt um',
    noBack: 'Lassen Sie das Feld leer, wenn Sie keine Rückfahrt brauchen.',
    backWaits: 'Die Rückfahrt beginnt erst, wenn ich sage, dass ich bereit bin',
    holidays: 'Nicht an Feiertagen',
    price: 'Preis anzeigen',
    total: (count, sum) => `${count} Fahrten für ${sum}`,
    book: 'Diese Fahrten buchen',
    paidBy: (name) => `Auf Rechnung von ${name}`,
    needsCard: 'Fügen Sie zuerst eine Karte hinzu, oder wählen Sie Barzahlung.',
    failed: (count) => `${count} Fahrten konnten nicht gebucht werden. Die anderen sind gebucht.`,
  },
);

/** Maximum number of rides in the list. A longer one would hide the button on a phone. */
const SHOWN = 10;
const DAYS = ['MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT', 'SUN'] as const;
type Day = (typeof DAYS)[number];
/** 1 January 2024 was a Monday. */
const dayName = (index: number) => new Intl.DateTimeFormat(locale(), { weekday: 'short', timeZone: 'UTC' }).format(Date.UTC(2024, 0, 1 + index));

export function Several({ city }: { city: City }) {
  const { to, passengers, business, note = '' } = plan.value;
  const ride = quoteFields(city, plan.value);
  const isPlanned = !!ride;
  const [backWaits, setBackWaits] = useState(false);
  const [priced, setPriced] = useState<Schemas['PricedSeries']>();
  const [days, setDays] = useState<readonly Day[]>([]);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const today = localText(cityNow(), city.time_zone).slice(0, 10);
  useEffect(() => void loadWallet().catch(() => undefined), []);
  useEffect(() => {
    if (!isPlanned) redirect('/ride/');
  }, [isPlanned]);
  if (!ride) return null;
  const run = async (action: () => Promise<void>) => {
    setBusy(true);
    setProblem(undefined);
    await action().catch((error: unknown) => {
      setProblem(problemText(error));
      if (error instanceof ApiError && error.reason.startsWith('QUOTE')) setPriced(undefined);
    });
    setBusy(false);
  };
  const price = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '');
    const large = largeEnough(city, passengers);
    const product = (large.find((one) => one.id === plan.value.product) ?? large[0])?.id;
    void run(async () => {
      const series = {
        ...ride,
        from: text('from'),
        until: text('until'),
        days: [...days],
        time: text('time'),
        skip_holidays: fields.has('holidays'),
        ...(product && { product }),
        ...(text('back') && { back: text('back') }),
      };
      setPriced(await persistently(() => post('/v1/series/quotes', series)));
    });
  };
  const hasBack = !!priced?.rides.some((one) => one.is_back);
  const book = () =>
    void run(async () => {
      const rides = priced!.rides.map((one) => ({ quote_token: one.quote.token, pickup_at: one.pickup_at, is_back: one.is_back }));
      const booked = await persistently(() => post('/v1/series', { ...orderFields(city, plan.value), rides, back_waits_for_call: hasBack && backWaits }));
      keepPlaces(plan.value);
      booked.trips.forEach(apply);
      setPriced(undefined);
      if (booked.failed.length > 0) setProblem(t().failed(booked.failed.length));
      else {
        change({ business: undefined });
        open('/ride/');
      }
    });
  const needsCard = !business && !paysInCar(city) && cards.value?.length === 0;
  return (
    <PageFrame title={t().title} back="/ride/order">
      <p class="way">
        <PlannedWay />
      </p>
      <form onSubmit={price} onInput={() => setPriced(undefined)}>
        <div class="pair dates">
          <label>
            {t().from}
            <input type="date" name="from" required min={today} defaultValue={today} />
          </label>
          <label>
            {t().until}
            <input type="date" name="until" required min={today} defaultValue={today} />
          </label>
        </div>
        <fieldset>
          <legend>{days.length === 0 ? t().everyDay : t().days}</legend>
          <div class="days">
            {DAYS.map((day, index) => (
              <label key={day} data-on={days.includes(day)}>
                <input type="checkbox" checked={days.includes(day)} onChange={() => setDays(days.includes(day) ? days.filter((one) => one !== day) : [...days, day])} />
                {dayName(index)}
              </label>
            ))}
          </div>
        </fieldset>
        <div class="pair">
          <label>
            {t().time}
            <input type="time" name="time" required />
          </label>
          <label>
            {t().back}
            <input type="time" name="back" disabled={!to} />
          </label>
        </div>
        {to && <p class="hint">{t().noBack}</p>}
        <label class="check">
          <input type="checkbox" name="holidays" /> {t().holidays}
        </label>
        {!priced && (
          <button class="main" disabled={isBusy}>
            {t().price}
          </button>
        )}
      </form>
      {problem && <p role="alert">{problem}</p>}
      {priced && (
        <section role="status">
          <p class="total">{t().total(priced.rides.length, priceText(priced.total, { isOpen: !to, isEstimate: !!priced.rides[0]?.quote.is_estimate }))}</p>
          <ul class="hint">
            {priced.rides.slice(0, SHOWN).map((one) => (
              <li key={one.pickup_at + one.is_back}>
                {when(one.pickup_at, city.time_zone, 'moment')}: {amount(one.quote.price)}
              </li>
            ))}
            {priced.rides.length > SHOWN && <li>…</li>}
          </ul>
        </section>
      )}
      {hasBack && (
        <label class="check">
          <input type="checkbox" checked={backWaits} onChange={() => setBackWaits(!backWaits)} /> {t().backWaits}
        </label>
      )}
      {priced && <NoteField text={note} change={(text) => change({ note: text })} />}
      {priced && business && <p>{t().paidBy(business.name)}</p>}
      {priced && needsCard && <p role="alert">{t().needsCard}</p>}
      {priced && (
        <button class="main" disabled={isBusy || needsCard} onClick={book}>
          {t().book}
        </button>
      )}
    </PageFrame>
  );
}
