/**
 * Reads drivers from a CSV file as spreadsheets save it. docs/drivers.md describes the columns. Each driver keeps the number of
 * their line, so that problems can name it.
 */
import type { post } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';

type NewDriver = Parameters<typeof post<'/v1/operator/drivers'>>[1]['drivers'][number];

export interface Line {
  /** The line in the file, from 1. */
  number: number;
  name: string;
  driver?: NewDriver;
  problem?: string;
}

const VEHICLE = ['plate', 'make', 'model', 'colour', 'seats'] as const;
const COLUMNS = new Set<string>([...VEHICLE, 'phone', 'first_name', 'last_name', 'products', 'wheelchair_access', 'features']);
const YES = ['yes', 'y', 'true', '1', 'x', 'ja', 'j', 'wahr'];
const NO = ['', 'no', 'n', 'false', '0', 'nein', 'falsch'];
const DOCUMENT = /^(.+)_(number|expires)$/;

/** Spreadsheets save texts in one of these encodings. */
export function decode(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder('utf-16le').decode(bytes);
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return new TextDecoder('utf-16be').decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}

/** The drivers of a file. Throws an error that says what to do if the columns are wrong. */
export function readDrivers(text: string): Line[] {
  const rows = readRows(text);
  const header = rows.shift();
  if (!header || rows.length === 0) throw new Error(t('The file has no drivers. It needs a line with the names of the columns, and one for each driver.', 'Die Datei enthält keine Fahrer. Sie braucht eine Zeile mit den Namen der Spalten und eine für jeden Fahrer.'));
  const columns = header.cells.map((cell) => cell.trim().toLowerCase().replaceAll(/[\s-]+/g, '_'));
  const missing = ['phone', 'first_name'].filter((name) => !columns.includes(name));
  if (missing.length > 0) throw new Error(t(`The column ${missing.join(' and ')} is missing. The file has: ${columns.join(', ')}.`, `Die Spalte ${missing.join(' und ')} fehlt. Die Datei hat: ${columns.join(', ')}.`));
  const unknown = columns.filter((name) => name && !COLUMNS.has(name) && !DOCUMENT.test(name));
  if (unknown.length > 0) throw new Error(t(`The column ${unknown.join(' and ')} is unknown. Rename or remove it.`, `Die Spalte ${unknown.join(' und ')} ist unbekannt. Benennen Sie sie um, oder entfernen Sie sie.`));
  return rows.map(({ number, cells }) => {
    const fields = new Map(columns.map((name, at) => [name, (cells[at] ?? '').trim()]));
    const name = [fields.get('first_name'), fields.get('last_name')].filter(Boolean).join(' ') || (fields.get('phone') ?? '');
    try {
      return { number, name, driver: driverOf(fields) };
    } catch (error) {
      return { number, name, problem: problemText(error) };
    }
  });
}

function driverOf(fields: Map<string, string>): NewDriver {
  const field = (name: string) => fields.get(name) ?? '';
  for (const name of ['phone', 'first_name']) if (!field(name)) throw new Error(t(`${name} is empty`, `${name} ist leer`));
  const documents = Array.from(fields.keys(), (name) => DOCUMENT.exec(name))
    .filter((match) => match?.[2] === 'number')
    .map((match) => match![1]!)
    .filter((kind) => field(`${kind}_number`))
    .map((kind) => ({ kind, number: field(`${kind}_number`), expires_on: dateOf(`${kind}_expires`, field(`${kind}_expires`)) }));
  const driver: NewDriver = { phone: field('phone'), first_name: field('first_name'), last_name: field('last_name'), documents };
  if (!VEHICLE.some((name) => field(name))) return driver;
  const empty = VEHICLE.filter((name) => !field(name));
  if (empty.length > 0) throw new Error(t(`the vehicle has no ${empty.join(', no ')}`, `Beim Fahrzeug fehlt: ${empty.join(', ')}`));
  const seats = Number(field('seats'));
  if (!Number.isInteger(seats)) throw new Error(t(`seats is ${field('seats')}, but must be a number such as 4`, `seats ist ${field('seats')}, muss aber eine Zahl wie 4 sein`));
  const names = (name: string) =>
    field(name)
      .toLowerCase()
      .split(/[\s,;]+/)
      .filter(Boolean);
  const wheelchair = field('wheelchair_access').toLowerCase();
  if (![...YES, ...NO].includes(wheelchair)) throw new Error(t(`wheelchair_access is ${wheelchair}, but must be yes or no`, `wheelchair_access ist ${wheelchair}, muss aber ja oder nein sein`));
  driver.vehicles = [
    {
      plate: field('plate'),
      make: field('make'),
      model: field('model'),
      colour: field('colour'),
      seats,
      products: names('products'),
      wheelchair_access: YES.includes(wheelchair),
      features: names('features'),
    },
  ];
  return driver;
}

/** Only dates that have one meaning are accepted: 2099-05-30 and 30.05.2099. */
function dateOf(column: string, text: string): string {
  // A paper that does not expire.
  if (!text) return '';
  const german = /^(\d{1,2})\.(\d{1,2})\.(\d{4})$/.exec(text);
  const date = german ? [german[3], german[2]!.padStart(2, '0'), german[1]!.padStart(2, '0')].join('-') : text;
  const isValid = /^\d{4}-\d{2}-\d{2}$/.test(date) && new Date(`${date}T00:00Z`).toJSON()?.startsWith(date);
  if (!isValid) throw new Error(t(`${column} is ${text}; write it as year-month-day, such as 2099-05-30`, `${column} ist ${text}; schreiben Sie Jahr-Monat-Tag, zum Beispiel 2099-05-30`));
  return date;
}

interface Row {
  number: number;
  cells: string[];
}

/** Splits a CSV text. Cells in quotes can contain separators, line breaks and doubled quotes. Empty lines are left out. */
function readRows(text: string): Row[] {
  const first = /^[^\r\n]*/.exec(text.replace(/^\uFEFF/, ''))![0];
  const separator = [',', ';', '\t'].toSorted((a, b) => first.split(b).length - first.split(a).length)[0]!;
  const rows: Row[] = [];
  let [cell, cells, line, start, isQuoted]: [string, string[], number, number, boolean] = ['', [], 1, 1, false];
  const endRow = () => {
    cells.push(cell);
    if (cells.some((one) => one.trim())) rows.push({ number: start, cells });
    [cell, cells, start] = ['', [], line];
  };
  const all = `${text.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n')}\n`;
  for (let at = 0; at < all.length; at++) {
    const character = all[at]!;
    if (character === '\n') line++;
    if (isQuoted) {
      if (character !== '"') cell += character;
      else if (all[at + 1] === '"') cell += all[++at];
      else isQuoted = false;
    } else if (character === '"' && !cell) isQuoted = true;
    else if (character === separator) {
      cells.push(cell);
      cell = '';
    } else if (character === '\n') endRow();
    else cell += character;
  }
  if (isQuoted) throw new Error(t(`Line ${start} has a quote that does not end.`, `In Zeile ${start} endet ein Anführungszeichen nicht.`));
  return rows;
}
