/** Days of the calendar, which have no time zone: `2026-12-22`. */
import { localText } from '../../../../shared/src/locale/zone';
import { dateLocale } from '../../locale/language';

/** `22 Dec 2026` */
export function dayText(day: string): string {
  return new Date(day).toLocaleDateString(dateLocale(), { timeZone: 'UTC', day: 'numeric', month: 'short', year: 'numeric' });
}

/** The day of an instant in a city. */
export function dayAt(at: string | number, zone: string): string {
  return localText(new Date(at).getTime(), zone).slice(0, 10);
}
