/** Groups recorded times by day. A day begins at 04:00, so that an evening does not end at midnight. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { dateLocale } from '../locale/language';

export type Part = Schemas['PartView'];

const BEGIN_MS = 4 * 3_600_000;

export interface Day {
  /** `2008-05-30` */
  id: string;
  /** `Friday 30 May` */
  name: string;
  from: number;
  until: number;
  parts: Part[];
}

/** The recorded days, the oldest first. */
export function daysOf(parts: readonly Part[], timeZone: string): Day[] {
  const ids = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short' });
  const names = new Intl.DateTimeFormat(dateLocale(), { timeZone, weekday: 'long', day: 'numeric', month: 'long' });
  const days = new Map<string, Day>();
  for (const part of parts) {
    const [from, until] = [Date.parse(part.from), Date.parse(part.until)];
    const begin = new Date(from - BEGIN_MS);
    const id = ids.format(begin);
    const day = days.get(id);
    if (day) {
      day.until = until;
      day.parts.push(part);
    } else {
      days.set(id, { id, name: names.format(begin), from, until, parts: [part] });
    }
  }
  return [...days.values()];
}

/** The day with this time, or else the last one. */
export function dayAt(days: readonly Day[], at: number): Day | undefined {
  return days.findLast((day) => day.from <= at) ?? days[0];
}
