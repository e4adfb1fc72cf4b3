/** The bookkeeper's month: sales, shifts, and the files for their programs. The period is in the address. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { Icon } from '../../parts/icon';
import { isGerman, t } from '../../locale/language';
import type { City, LiveCity } from '../../live/feed';
import { dayAt } from '../../parts/data/day';
import { saveAndTell } from '../../parts/data/file';
import { Part, Switch } from '../../parts/layout';
import { Sales } from './sales';
import { Shifts } from './shifts';
import { dayOf, monthOf, type Period } from './sums';
import './books.css';

const VIEWS = [
  ['', t('Sales', 'Umsätze')],
  ['shifts', t('Shifts', 'Schichten')],
] as const;

const FILES = [
  ['DATEV', 'DATEV', t('A posting batch, which Lexware can also import', 'Ein Buchungsstapel, den auch Lexware importiert')],
  ['QUICKBOOKS', 'QuickBooks', t('Journal entries for QuickBooks Online', 'Journalbuchungen für QuickBooks Online')],
  ['JOURNAL', t('Journal', 'Journal'), t('Sales, payments, tips, fees and payouts', 'Umsätze, Zahlungen, Trinkgelder, Gebühren und Auszahlungen')],
  ['DOCUMENTS', t('Documents', 'Belege'), t('Receipts, invoices and credit notes', 'Quittungen, Rechnungen und Gutschriften')],
  ['OPEN_ITEMS', t('Open items', 'Offene Posten'), t('Invoices that were unpaid at the end of the period', 'Rechnungen, die am Ende des letzten Tages offen waren')],
  ['SALES', t('Sales', 'Umsätze'), t('By tax rate, payment method and vehicle', 'Nach Steuersatz, Zahlungsart und Fahrzeug')],
  ['SHIFTS', t('Shifts', 'Schichten'), t('By driver and car', 'Nach Fahrer und Wagen')],
] as const;

/** While somebody types a year, the field has years such as 0020. */
const isDay = (text: string | null): text is string => !!text && /^[12]\d{3}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));

export function BooksPage({ city: live }: { city: LiveCity }) {
  const { city } = live;
  const asked = (end: keyof Period) => [query.value.get(end)].find(isDay);
  // The city's clock is known with its first message.
  void live.connection.value;
  const view = VIEWS.find(([key]) => key === query.value.get('show'))?.[0] ?? '';
  const day = asked('from') ?? dayAt(live.now(), city.time_zone);
  // Shifts are settled day by day, and those of a month take seconds in a large fleet.
  const usual = view === 'shifts' ? dayOf(day) : monthOf(day);
  const period = { from: asked('from') ?? usual.from, to: asked('to') ?? usual.to };
  const key = `${period.from} ${period.to}`;
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Bookkeeping', 'Buchhaltung')}</h1>
        <Switch name={t('Report', 'Bericht')} options={VIEWS} value={view} choose={(show) => setQuery({ show })} />
        <PeriodFields period={period} />
      </div>
      <div class="bookkeeping" data-view={view}>
        {view === 'shifts' ? <Shifts key={key} city={city} period={period} /> : <Sales key={key} city={city} period={period} />}
        <Files city={city} period={period} />
      </div>
    </main>
  );
}

function PeriodFields({ period }: { period: Period }) {
  const field = (end: keyof Period, label: string) => (
    <input type="date" aria-label={label} value={period[end]} onChange={({ currentTarget: { value } }) => isDay(value) && setQuery({ ...period, [end]: value }, true)} />
  );
  const isOneDay = period.from === period.to;
  const move = (steps: number, icon: 'before' | 'after', label: string) => (
    <button class="quiet icon" aria-label={label} title={label} onClick={() => setQuery({ ...(isOneDay ? dayOf : monthOf)(period.from, steps) })}>
      <Icon name={icon} />
    </button>
  );
  return (
    <span class="filter books-period">
      {move(-1, 'before', isOneDay ? t('Previous day', 'Voriger Tag') : t('Previous month', 'Voriger Monat'))}
      {field('from', t('Start date', 'Erster Tag'))}
      {field('to', t('End date', 'Letzter Tag'))}
      {move(1, 'after', isOneDay ? t('Next day', 'Nächster Tag') : t('Next month', 'Nächster Monat'))}
    </span>
  );
}

function Files({ city, period }: { city: City; period: Period }) {
  const [language, setLanguage] = useState(isGerman ? 'de' : 'en');
  return (
    <Part title={t('Exports for this period', 'Exporte für diesen Zeitraum')}>
      <ul class="books-files">
        {FILES.map(([file, name, text]) => (
          <li key={file}>
            <button onClick={() => saveAndTell('/v1/operator/books/file', `${file}.csv`, { query: { city: city.id, ...period, file, language } })}>{name}</button>
            <small class="hint">{text}</small>
          </li>
        ))}
      </ul>
      <label>
        {t('Spreadsheet', 'Tabellenkalkulation')}
        <select value={language} onChange={(event) => setLanguage(event.currentTarget.value)}>
          <option value="en">{t('English: commas, 1.50', 'Englisch: Kommas, 1.50')}</option>
          <option value="de">{t('German: semicolons, 1,50', 'Deutsch: Semikolons, 1,50')}</option>
        </select>
      </label>
    </Part>
  );
}
