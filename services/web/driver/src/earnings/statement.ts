/** Groups the entries of a driver's statement by days and weeks of the city. */
import { get, type Schemas } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { amountCell, spreadsheet } from '../../../shared/src/locale/spreadsheet';
import { localText } from '../../../shared/src/locale/zone';

export type Statement = Schemas['StatementView'];
export type Line = Schemas['StatementLineView'];

const DAY_MS = 86_400_000;
/** No time zone is further from UTC than this. */
const ZONE_MAX_MS = 14 * 3_600_000;
/** What a driver has earned. The other entries are money that moves: cash that they kept, and payouts. */
const EARNED = new Set(['EARNING', 'TIP', 'COMPENSATION', 'CLAWBACK', 'ADJUSTMENT']);

/** A day as `2026-12-22`, in the city's time zone. */
export function dayOf(at: string | number, city: City): string {
  return localText(new Date(at).getTime(), city.time_zone).slice(0, 10);
}

export function addDays(day: string, days: number): string {
  return new Date(Date.parse(day) + days * DAY_MS).toISOString().slice(0, 10);
}

/** The Monday of a day's week. */
export function weekOf(day: string): string {
  return addDays(day, -((new Date(day).getUTCDay() + 6) % 7));
}

/** The statements from one day until before another one, one per currency. */
export async function readStatements(city: City, from: string, until: string): Promise<Statement[]> {
  const time = (day: string, shift: number) => new Date(Date.parse(day) + shift).toISOString();
  const query = { from: time(from, -ZONE_MAX_MS), to: time(until, ZONE_MAX_MS) };
  const { statements } = await get('/v1/driver/statement', { query });
  const isWithin = (line: Line) => {
    const day = line.at ? dayOf(line.at, city) : '';
    return day >= from && day < until;
  };
  return statements.map(({ opening, closing, lines }) => ({ opening, closing, lines: lines.filter(isWithin) }));
}

export function earned(lines: readonly Line[]): number {
  const counted = lines.filter((line) => EARNED.has(line.kind));
  return counted.reduce((sum, line) => sum + (line.amount?.amount_minor ?? 0), 0);
}

/** How many trips the entries are about. */
export function countTrips(lines: readonly Line[]): number {
  return new Set(lines.filter((line) => line.kind === 'EARNING').map((line) => line.trip)).size;
}

/** A table for spreadsheets, with local times and amounts as numbers. */
export function csv(lines: readonly Line[], city: City, kindName: (kind: Line['kind']) => string): string {
  const format = new Intl.DateTimeFormat('sv-SE', { timeZone: city.time_zone, dateStyle: 'short', timeStyle: 'short' });
  const rows = lines.map((line) => [
    line.at ? format.format(new Date(line.at)) : '',
    kindName(line.kind),
    amountCell(line.amount),
    amountCell(line.balance),
    line.amount?.currency ?? '',
    line.trip ?? '',
  ]);
  return spreadsheet([['time', 'entry', 'amount', 'balance', 'currency', 'trip'], ...rows], 'en');
}
