/** Saves all ended trips that fit the filters as a CSV file. */
import { effect } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { post, saveFile, type Schemas } from '../../../../shared/src/gateway/api';
import { stateName } from '../../../../shared/src/trip/trip-states';
import { localText } from '../../../../shared/src/locale/zone';
import { amountCell, spreadsheet, spreadsheetLines, type Cell } from '../../../../shared/src/locale/spreadsheet';
import type { City } from '../../live/feed';
import { driverName, LOADING } from '../../parts/data/names';
import { say } from '../../parts/notice';
import { LOCALE, t, words } from '../../locale/language';
import { problemText } from '../../locale/problems';
import type { Search } from './search';
import { shortPlace, whoRides } from '../title';

type Trip = Schemas['OperatorTripView'];

const PAGE_SIZE = 500;
/** How long the names and addresses of one page may take. */
const NAMES_MS = 30_000;

const time = (at: string | null, city: City) => at && localText(Date.parse(at), city.time_zone).replace('T', ' ');

const COLUMNS: readonly (readonly [name: string, cell: (trip: Trip, city: City) => Cell])[] = [
  [t('Ended', 'Beendet'), (trip, city) => time(trip.ended_at, city)],
  [t('State', 'Zustand'), (trip) => stateName(trip.state)],
  [t('Rider', 'Fahrgast'), whoRides],
  [t('Ordered by', 'Bestellt von'), (trip) => trip.passenger_name && whoRides({ ...trip, passenger_name: null })],
  [t('Pickup', 'Abholort'), (trip, city) => shortPlace(city, trip.pickup, trip.pickup_place)],
  [t('Destination', 'Ziel'), (trip, city) => shortPlace(city, trip.dropoff, trip.dropoff_place)],
  [t('Driver', 'Fahrer'), (trip) => trip.driver && driverName(trip.driver)],
  [t('Product', 'Produkt'), (trip, city) => city.products.find((one) => one.id === trip.product)?.name ?? trip.product],
  [t('Requested', 'Angefragt'), (trip, city) => time(trip.created_at, city)],
  [t('Picked up', 'Abgeholt'), (trip, city) => time(trip.started_at, city)],
  [t('Payment', 'Zahlung'), (trip) => words(trip.payment_method)],
  [t('Charge', 'Betrag'), (trip) => amountCell(trip.charge)],
  [t('Driver’s share', 'Anteil des Fahrers'), (trip) => amountCell(trip.driver_due)],
  [t('Currency', 'Währung'), (trip) => trip.charge?.currency],
  [t('Id of the trip', 'Kennung der Fahrt'), (trip) => trip.id],
];

/** The rows of these trips, as soon as their names and addresses are loaded. */
function rowsOf(trips: readonly Trip[], city: City): Promise<Cell[][]> {
  let timer = 0;
  let stopWatching: (() => void) | undefined;
  return new Promise<Cell[][]>((resolve, reject) => {
    timer = window.setTimeout(() => reject(new Error(t('The names for the file could not be loaded. Try again.', 'Die Namen für die Datei konnten nicht geladen werden. Versuchen Sie es noch einmal.'))), NAMES_MS);
    stopWatching = effect(() => {
      const rows = trips.map((trip) => COLUMNS.map(([, cell]) => cell(trip, city)));
      if (!rows.some((row) => row.includes(LOADING))) resolve(rows);
    });
  }).finally(() => {
    clearTimeout(timer);
    stopWatching?.();
  });
}

async function save(search: Search, city: City, signal: AbortSignal, progress: (trips: number) => void): Promise<void> {
  // A browser keeps large blobs on its disk.
  const parts = [new Blob([spreadsheet([COLUMNS.map(([name]) => name)], LOCALE)])];
  let saved = 0;
  let next = '';
  do {
    // oxlint-disable-next-line no-await-in-loop -- Each page needs the token of the one before.
    const page = await post('/v1/operator/trip-search', { ...search, page_size: PAGE_SIZE, page_token: next }, { signal });
    // oxlint-disable-next-line no-await-in-loop -- Only some thousand names are kept at a time.
    parts.push(new Blob([spreadsheetLines(await rowsOf(page.trips, city), LOCALE)]));
    saved += page.trips.length;
    progress(saved);
    next = page.next_page_token ?? '';
  } while (next);
  const name = ['trips', city.id, ...new Set([search.from, search.to])].filter(Boolean).join('-');
  saveFile(new Blob(parts, { type: 'text/csv' }), `${name}.csv`);
}

/** Without `search`, there is nothing to export. `count` is the number of its trips, if that is known. */
export function ExportTrips({ city, search, count }: { city: City; search: Search | undefined; count: number | undefined }) {
  const [done, setDone] = useState<number>();
  const runningRef = useRef<AbortController>(undefined);
  useEffect(() => () => runningRef.current?.abort(), []);
  const begin = () => {
    if (!search) return;
    const stop = new AbortController();
    runningRef.current = stop;
    setDone(0);
    save(search, city, stop.signal, setDone)
      .catch((error: unknown) => !stop.signal.aborted && say(problemText(error)))
      .finally(() => setDone(undefined));
  };
  const progress = [done, count].flatMap((trips) => trips?.toLocaleString(LOCALE) ?? []).join(' / ');
  return (
    <button class="trip-export" disabled={!search || done !== undefined} onClick={begin}>
      {done === undefined ? t('Export as CSV', 'Als CSV exportieren') : t(`Exporting… ${progress}`, `Export läuft… ${progress}`)}
    </button>
  );
}
