/** What the filters of the lists select: the days of a period, and texts that fit what was typed. */

export const PERIODS = ['today', 'yesterday', 'week', 'month', 'all', 'days'] as const;
export type Period = (typeof PERIODS)[number];

/** The first and the last day, such as `2026-12-24`. Null is no limit. */
export interface Days {
  from: string | null;
  to: string | null;
}

const DAY_MS = 86_400_000;

const before = (day: string, days: number) => new Date(Date.parse(day) - days * DAY_MS).toISOString().slice(0, 10);

/** A field has years such as 0002 while somebody types. */
const dayIn = (text: string | null) => (text && /^2\d{3}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text)) ? text : null);

/** `today` is the day in the city, and `chosen` what the fields or the address say. */
export function daysOf(period: Period, today: string, chosen: Days): Days {
  switch (period) {
    case 'today':
      return { from: today, to: today };
    case 'yesterday':
      return { from: before(today, 1), to: before(today, 1) };
    case 'week':
      return { from: before(today, 6), to: today };
    case 'month':
      return { from: before(today, 29), to: today };
    case 'all':
      return { from: null, to: null };
    case 'days': {
      const from = dayIn(chosen.from);
      const to = dayIn(chosen.to);
      return from && to && to < from ? { from: to, to: from } : { from, to };
    }
  }
}

const plain = (text: string) => text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();

/** Whether each typed word is a part of the text. Case and accents do not count. */
export function fits(typed: string, text: string): boolean {
  const whole = plain(text);
  return plain(typed).split(/\s+/).every((word) => whole.includes(word));
}
