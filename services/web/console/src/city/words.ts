/** Shows the values of a city's rules, and days, for people. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { distance, money, roughly } from '../../../shared/src/locale/format';
import { distanceUnit } from '../../../shared/src/locale/units';
import { decimal, inPercent, dateLocale, LOCALE, t } from '../locale/language';
import { isMultiplier, isShare, numberIn } from './quantity';

export type Rule = Schemas['RuleView'];
export type Changes = ReadonlyMap<string, string>;

const DAY_S = 86_400;

/** The price of the city's unit of distance, from that of a kilometre. */
export function distancePrice(perKmMinor: number, currency: string): string {
  return money({ amount_minor: Math.round((perKmMinor * distanceUnit().metres) / 1000), currency });
}

/** A time without rounding: a fee can depend on the difference between 90 s and 2 min. */
function exactTime(seconds: number): string {
  if (seconds > DAY_S && seconds % DAY_S === 0) return t(`${seconds / DAY_S} days`, `${seconds / DAY_S} Tage`);
  if (seconds >= 3600 && seconds % 3600 === 0) return `${seconds / 3600} h`;
  if (seconds < 60) return `${seconds.toLocaleString(LOCALE)} s`;
  const rest = seconds % 60;
  return rest === 0 ? roughly(seconds) : `${roughly(seconds - rest)} ${rest} s`;
}

/** `45000` of `surge.cap` is `× 4.50`. */
export function valueInWords(key: string, value: string, currency: string): string {
  const number = numberIn(value);
  if (key.endsWith('name')) return value;
  if (value === 'true') return t('yes', 'ja');
  if (value === 'false') return t('no', 'nein');
  if (value === '' || Number.isNaN(number)) return value;
  if (key.endsWith('per_km_minor')) return distancePrice(number, currency);
  if (key.endsWith('_minor')) return money({ amount_minor: number, currency });
  if (isMultiplier(key)) return `× ${decimal(number / 10_000, 2)}`;
  if (isShare(key)) return inPercent(number);
  if (key.endsWith('_ms')) return exactTime(number / 1000);
  if (key.endsWith('_s')) return exactTime(number);
  if (key.endsWith('_m')) return distance(number);
  return value;
}

/** `free_cancellation_s` as `Free cancellation`. */
export function nameInWords(key: string): string {
  const last = key.split('.').at(-1)!.replace(/_(minor|ms|s|m)$/, '');
  const text = last.replace(/_ttl$/, '_time_limit').replace(/^min_/, 'least_').replace(/^max_/, 'most_').replaceAll('_', ' ');
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** `Fri, 25 Dec`, or `25 Dec 2027`. The date has no time, so it is read and shown in UTC. */
export function dateInWords(date: string, style: 'weekday' | 'year' = 'year'): string {
  const more = style === 'year' ? ({ year: 'numeric' } as const) : ({ weekday: 'short' } as const);
  return new Date(date).toLocaleDateString(dateLocale(), { timeZone: 'UTC', day: 'numeric', month: 'short', ...more });
}

export function daysAfter(date: string, days: number): string {
  return new Date(Date.parse(date) + days * DAY_S * 1000).toISOString().slice(0, 10);
}
