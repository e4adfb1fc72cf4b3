/** What the driver earns: a bar for each day or week, and the entries behind it. */
import { useEffect, useState } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { LoadingRows } from '../../../shared/src/page/lazy';
import { amount, when } from '../../../shared/src/locale/local';
import { Problem } from '../../../shared/src/page/problem';
import { locale, texts } from '../../../shared/src/locale/texts';
import { Page } from '../parts/page';
import { PayoutAccount } from './payout-account';
import { driverProblem } from '../problems';
import { Rating } from './rating';
import { addDays, countTrips, csv, dayOf, earned, readStatements, weekOf, type Statement } from './statement';

const t = texts(
  {
    title: 'Earnings',
    day: 'By day',
    week: 'By week',
    earlier: 'Earlier',
    later: 'Later',
    trips: (count: number) => (count === 1 ? '1 trip' : `${count} trips`),
    owed: 'We owe you',
    owing: 'You owe us',
    none: 'No earnings in this period.',
    save: 'Download CSV',
    all: 'Show all',
    EARNING: 'Trip',
    CASH: 'Cash collected',
    TIP: 'Tip',
    CLAWBACK: 'Your share of a refund',
    PAYOUT: 'Payout to your account',
    ADJUSTMENT: 'Adjustment',
    COMPENSATION: 'Compensation',
    PAYMENT: 'Your payment',
  },
  {
    title: 'Verdienst',
    day: 'Nach Tagen',
    week: 'Nach Wochen',
    earlier: 'Früher',
    later: 'Später',
    trips: (count) => (count === 1 ? '1 Fahrt' : `${count} Fahrten`),
    owed: 'Ihr Guthaben',
    owing: 'Sie schulden uns',
    none: 'In diesem Zeitraum gibt es nichts.',
    save: 'Als Tabelle speichern (CSV)',
    all: 'Alle zeigen',
    EARNING: 'Fahrt',
    CASH: 'Bar kassiert',
    TIP: 'Trinkgeld',
    CLAWBACK: 'Anteil an einer Erstattung',
    PAYOUT: 'Auszahlung auf Ihr Konto',
    ADJUSTMENT: 'Korrektur',
    COMPENSATION: 'Entschädigung',
    PAYMENT: 'Ihre Zahlung',
  },
);

const WEEKS = 6;

/** The height of the highest bar. */
const BAR_PX = 96;

export function Earnings({ city }: { city: City }) {
  const byWeek = query.value.get('by') === 'week';
  const thisWeek = weekOf(dayOf(cityNow(), city));
  const asked = query.value.get('from') ?? '';
  const length = byWeek ? WEEKS * 7 : 7;
  const from = /^\d{4}-\d\d-\d\d$/.test(asked) ? weekOf(asked) : addDays(thisWeek, 7 - length);
  const [statements, setStatements] = useState<Statement[]>();
  const [problem, setProblem] = useState<string>();
  const [round, setRound] = useState(0);
  useEffect(() => {
    let isOver = false;
    setStatements(undefined);
    setProblem(undefined);
    readStatements(city, from, addDays(from, length)).then(
      (read) => !isOver && setStatements(read),
      (error) => !isOver && setProblem(driverProblem(error)),
    );
    return () => {
      isOver = true;
    };
  }, [city, from, length, round]);
  const move = (days: number) => setQuery({ from: addDays(from, days), pick: undefined });
  return (
    <Page title={t().title}>
      <div class="choices" role="group" aria-label={t().title}>
        <button aria-pressed={!byWeek} onClick={() => setQuery({ by: undefined, from: undefined, pick: undefined })}>
          {t().day}
        </button>
        <button aria-pressed={byWeek} onClick={() => setQuery({ by: 'week', from: undefined, pick: undefined })}>
          {t().week}
        </button>
      </div>
      <Problem text={problem} again={() => setRound(round + 1)} />
      {!statements && !problem && <LoadingRows />}
      {statements?.length === 0 && <p class="card">{t().none}</p>}
      {statements?.map((statement) => (
        <Period key={statement.closing?.currency} city={city} statement={statement} from={from} byWeek={byWeek} />
      ))}
      <nav class="periods" aria-label={`${t().earlier}, ${t().later}`}>
        <button onClick={() => move(-length)}>{t().earlier}</button>
        <button disabled={addDays(from, length) > thisWeek} onClick={() => move(length)}>
          {t().later}
        </button>
      </nav>
      <PayoutAccount />
      <Rating />
    </Page>
  );
}

function Period({ city, statement, from, byWeek }: { city: City; statement: Statement; from: string; byWeek: boolean }) {
  const step = byWeek ? 7 : 1;
  const begins = Array.from({ length: byWeek ? WEEKS : 7 }, (_, index) => addDays(from, index * step));
  const currency = statement.closing?.currency ?? '';
  const money = (amount_minor: number) => amount({ amount_minor, currency });
  const linesOf = (begin: string) => {
    const end = addDays(begin, step);
    return statement.lines.filter((line) => line.at && dayOf(line.at, city) >= begin && dayOf(line.at, city) < end);
  };
  const bars = begins.map((begin) => ({ begin, lines: linesOf(begin) }));
  const highest = Math.max(1, ...bars.map((bar) => earned(bar.lines)));
  const picked = query.value.get('pick');
  const lines = bars.find((bar) => bar.begin === picked)?.lines ?? statement.lines;
  const balance = statement.closing?.amount_minor ?? 0;
  return (
    <>
      <section class="card">
        <p class="sum">
          <strong>{money(earned(lines))}</strong> {t().trips(countTrips(lines))}
        </p>
        <ol class="bars">
          {bars.map(({ begin, lines: inside }) => (
            <li key={begin}>
              <button aria-pressed={picked === begin} onClick={() => setQuery({ pick: picked === begin ? undefined : begin }, true)}>
                <i style={{ height: `${(Math.max(0, earned(inside)) / highest) * BAR_PX}px` }} />
                <span>{dayName(begin, byWeek)}</span>
                <span class="unseen">{money(earned(inside))}</span>
              </button>
            </li>
          ))}
        </ol>
        <p class="balance">
          {balance < 0 ? t().owing : t().owed} <strong>{money(Math.abs(balance))}</strong>
        </p>
      </section>
      <section class="card">
        {lines.length === 0 && <p>{t().none}</p>}
        <ul class="entries">
          {lines.toReversed().map((line) => (
            <li key={`${line.at} ${line.kind} ${line.trip} ${line.balance?.amount_minor}`}>
              <span>
                {t()[line.kind]}
                <small>{line.at && when(line.at, city.time_zone, 'moment')}</small>
              </span>
              <strong>{amount(line.amount)}</strong>
            </li>
          ))}
        </ul>
        {lines.length > 0 && <button onClick={() => save(csv(lines, city, (kind) => t()[kind]), `hexcab ${picked ?? from}.csv`)}>{t().save}</button>}
      </section>
    </>
  );
}

/** `Mo` for a day, `22/12` for a week. These days have no time zone. */
function dayName(day: string, byWeek: boolean): string {
  const style = byWeek ? ({ day: 'numeric', month: 'numeric' } as const) : ({ weekday: 'short' } as const);
  return new Intl.DateTimeFormat(locale(), { timeZone: 'UTC', ...style }).format(Date.parse(day));
}

function save(text: string, name: string): void {
  const url = URL.createObjectURL(new Blob([text], { type: 'text/csv' }));
  Object.assign(document.createElement('a'), { href: url, download: name }).click();
  URL.revokeObjectURL(url);
}
