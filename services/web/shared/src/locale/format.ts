/** Texts for times, durations, distances, amounts and ids. */
import { amountText } from './currency';
import { language, locale } from './texts';
import { hourCycle } from './units';

export { distance } from './units';

/** `0:42`, `12:05` or `1:02:00`. */
export function duration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const [h, m, s] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const two = (n: number) => String(n).padStart(2, '0');
  return h > 0 ? `${h}:${two(m)}:${two(s)}` : `${m}:${two(s)}`;
}

/** `40 s`, `3 min`, `2 h`, `2 h 5 min` or `12 d 3 h`. */
export function roughly(seconds: number): string {
  if (seconds < 60) return `${Math.round(seconds)} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  const text = hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
  // A full hour or day needs no second number.
  return text.replace(/ 0 \w+$/, '');
}

export interface Money {
  amount_minor: number;
  currency: string;
}

export function money(amount: Money | null | undefined): string {
  return amount ? amountText(amount.amount_minor, amount.currency, locale()) : '–';
}

/** The end of an id. Its beginning is the time at which it was made, and similar for all of the same hour. */
export function shortId(id: string): string {
  return id.slice(-6);
}

const times = new Map<string, Intl.DateTimeFormat>();

/** A time in the city's time zone: `17:42:05` or `5:42:05 PM`, with `time` `17:42`, with `weekday` `Fri, 17:42`, and with `day` `Fri, 22 May, 17:42`. */
export function clockTime(at: string | number, timeZone: string, style: 'seconds' | 'time' | 'weekday' | 'day' | 'date' = 'seconds'): string {
  const code = language.peek();
  const cycle = hourCycle();
  const key = `${code} ${timeZone} ${style} ${cycle}`;
  let format = times.get(key);
  if (!format) {
    const base = { timeZone, hour: cycle === 'h12' ? 'numeric' : '2-digit', minute: '2-digit', hourCycle: cycle } as const;
    const more = {
      seconds: { second: '2-digit' },
      time: {},
      weekday: { weekday: 'short' },
      day: { weekday: 'short', day: 'numeric', month: 'short' },
      date: { day: 'numeric', month: 'short', year: 'numeric' },
    } as const;
    format = new Intl.DateTimeFormat(code !== 'en' ? code : cycle === 'h12' ? 'en-US' : 'en-GB', { ...base, ...more[style] });
    times.set(key, format);
  }
  return format.format(new Date(at));
}

/** `EN_ROUTE` in words. */
export function words(name: string): string {
  const text = name.replaceAll('_', ' ').toLowerCase();
  return text.charAt(0).toUpperCase() + text.slice(1);
}
