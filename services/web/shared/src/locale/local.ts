/** Amounts, times and durations in the language of the app. */
import { amountText } from './currency';
import type { Money } from './format';
import { locale } from './texts';
import { hourCycle } from './units';

export { longDistance as kilometres } from './units';

export function amount(money: Money | null | undefined): string {
  return money ? amountText(money.amount_minor, money.currency, locale()) : '–';
}

const formats = new Map<string, Intl.DateTimeFormat>();

const STYLES = {
  time: { hour: 'numeric', minute: '2-digit' },
  day: { weekday: 'long', day: 'numeric', month: 'long' },
  date: { day: 'numeric', month: 'short', year: 'numeric' },
  moment: { weekday: 'short', day: 'numeric', month: 'short', hour: 'numeric', minute: '2-digit' },
} as const satisfies Record<string, Intl.DateTimeFormatOptions>;

/** A time in the city's time zone. */
export function when(at: string | number, timeZone: string, style: keyof typeof STYLES = 'time'): string {
  const key = `${locale()} ${timeZone} ${style} ${hourCycle()}`;
  let format = formats.get(key);
  if (!format) formats.set(key, (format = new Intl.DateTimeFormat(locale(), { timeZone, hourCycle: hourCycle(), ...STYLES[style] })));
  return format.format(new Date(at));
}

/** `4 min`, and at least one minute. */
export function minutes(seconds: number): string {
  const all = Math.max(1, Math.round(seconds / 60));
  return all < 60 ? `${all}\u00a0min` : `${Math.floor(all / 60)}\u00a0h ${all % 60}\u00a0min`;
}
