/** The first page: the figures of a day beside those of the day before, and what needs a decision. */
import { query, setQuery } from '../../../shared/src/page/address';
import { get } from '../../../shared/src/gateway/api';
import { localText } from '../../../shared/src/locale/zone';
import { Icon } from '../parts/icon';
import { dateLocale, t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { Part, Skeleton, Waiting } from '../parts/layout';
import { usePolled } from '../parts/data/load';
import { isAdministrator, isOfHouse } from '../people/fleets/me';
import { BrokenPromises } from './broken-promises';
import { Chart, Curve, type DayNames } from './chart';
import { Choices } from './choices';
import { FirstSteps } from './first-steps';
import { Decisions } from './decisions';
import { changeOf, figuresOf, shown, type Figure, type Report } from './figures';
import { addDays, slotsOf } from './hours';
import { RestoreCheck } from './restore-check';
import './today.css';

const RELOAD_MS = 30_000;
/** A chosen day rarely changes: only if it is the present one. */
const PAST_RELOAD_MS = 600_000;
/** While a year is typed, a date field reports the years 2, 20 and 202. */
const FIRST_DATE = '2000-01-01';

const isDate = (text: string) => /^\d{4}-\d\d-\d\d$/.test(text) && text >= FIRST_DATE && !Number.isNaN(Date.parse(text));

/** The date has no time, so it is read and shown in UTC. */
const dateText = (date: string, style: Intl.DateTimeFormatOptions) => new Date(date).toLocaleDateString(dateLocale(), { timeZone: 'UTC', ...style });

export function TodayPage({ city }: { city: LiveCity }) {
  const wanted = query.value.get('day') ?? '';
  const date = isDate(wanted) ? wanted : undefined;
  const { value: report, problem, reload } = usePolled(date ?? '', (signal) => get('/v1/operator/report', { query: { city: city.city.id, date }, signal }), date ? PAST_RELOAD_MS : RELOAD_MS);
  // The answer for another day stays until the next one arrives.
  const isCurrent = report && (date ? report.day.date === date : report.is_today);
  const figures = report && figuresOf(report);
  const chosen = figures?.find((figure) => figure.key === query.value.get('figure')) ?? figures?.[0];
  return (
    <main class="page today">
      <Head city={city} date={date} report={isCurrent ? report : undefined} />
      {problem && <Waiting problem={problem} reload={reload} />}
      {(isCurrent || !problem) && (
        <div class="figures card" role="group" aria-label={t('Daily figures', 'Tageszahlen')} data-old={!isCurrent || !!problem}>
          {report ? figures?.map((figure) => <Tile key={figure.key} figure={figure} report={report} isChosen={figure === chosen} />) : <LoadingTiles />}
        </div>
      )}
      <FirstSteps city={city} />
      <div class="columns">
        <Decisions city={city} />
        {report && chosen && (isCurrent || !problem) && <ByHour figure={chosen} report={report} />}
      </div>
      {report && isCurrent && <BrokenPromises city={city} report={report} />}
      {isAdministrator() && isOfHouse() && <Choices city={city.city} />}
      {isOfHouse() && <RestoreCheck zone={city.city.time_zone} />}
    </main>
  );
}

function Head({ city, date, report }: { city: LiveCity; date: string | undefined; report: Report | undefined }) {
  // The city's clock is known when the live data has arrived.
  void city.connection.value;
  const zone = city.city.time_zone;
  const today = report?.is_today ? report.day.date : localText(city.now(), zone).slice(0, 10);
  const day = date ?? today;
  const choose = (to: string) => isDate(to) && to <= today && setQuery({ day: to === today ? undefined : to });
  const time = report?.is_today && localText(Date.parse(report.day.until), zone).slice(11);
  return (
    <div class="page-head">
      <h1>{day === today ? t('Today', 'Heute') : dateText(day, { weekday: 'long', day: 'numeric', month: 'long' })}</h1>
      {report && <p class="hint">{time ? t(`Up to ${time}, compared with the same time yesterday`, `Bis ${time}, im Vergleich zu gestern`) : t('Full day, compared with the day before', 'Ganzer Tag, im Vergleich zum Vortag')}</p>}
      <span class="actions days">
        {day !== today && <button onClick={() => choose(today)}>{t('Today', 'Heute')}</button>}
        <button class="icon" onClick={() => choose(addDays(day, -1))} aria-label={t('Previous day', 'Voriger Tag')}>
          <Icon name="before" />
        </button>
        <input key={today} type="date" aria-label={t('Day', 'Tag')} value={day} min={FIRST_DATE} max={today} onChange={(event) => choose(event.currentTarget.value)} />
        <button class="icon" disabled={day >= today} onClick={() => choose(addDays(day, 1))} aria-label={t('Next day', 'Nächster Tag')}>
          <Icon name="after" />
        </button>
      </span>
    </div>
  );
}

function namesOf(report: Report): DayNames {
  if (report.is_today) return { day: t('Today', 'Heute'), before: t('Yesterday', 'Gestern') };
  const short = (date: string) => dateText(date, { day: 'numeric', month: 'short' });
  return { day: short(report.day.date), before: short(report.day_before.date) };
}

function Tile({ figure, report, isChosen }: { figure: Figure; report: Report; isChosen: boolean }) {
  const { day, day_before: before } = report;
  const change = changeOf(figure, day.figures, before.figures);
  return (
    <button class="figure" aria-pressed={isChosen} title={figure.meaning} onClick={() => setQuery({ figure: figure.key }, true)}>
      <span class="figure-name">{figure.name}</span>
      <b>{shown(figure, day.figures)}</b>
      <span class="figure-before">
        <span>
          {namesOf(report).before}: {shown(figure, before.figures)}
        </span>
        {change && <em data-kind={change.kind}>{change.text}</em>}
      </span>
      <Curve figure={figure} slots={slotsOf(day.hours, before.hours)} />
    </button>
  );
}

function LoadingTiles() {
  return (
    <>
      {Array.from({ length: 6 }, (_, at) => (
        <div key={at} class="figure">
          <Skeleton letters={8} />
        </div>
      ))}
    </>
  );
}

function ByHour({ figure, report }: { figure: Figure; report: Report }) {
  const { date, hours } = report.day;
  const trips = `/console/trips?show=ended&from=${date}&to=${date}${figure.state ? `&state=${figure.state}` : ''}`;
  return (
    <Part title={t(`${figure.name} by hour`, `${figure.name} je Stunde`)} aside={figure.key !== 'drivers' && <a href={trips}>{t('Show the trips', 'Fahrten zeigen')}</a>}>
      <p class="hint">{figure.meaning}</p>
      <Chart key={date} figure={figure} slots={slotsOf(hours, report.day_before.hours)} names={namesOf(report)} isToday={report.is_today} />
    </Part>
  );
}
