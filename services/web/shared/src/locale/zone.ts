/** Times in the city's time zone, for fields in which people enter a date and a time. */

const formats = new Map<string, Intl.DateTimeFormat>();

/** The text of a date field: `2026-12-22T08:30`. */
export function localText(at: number, timeZone: string): string {
  let format = formats.get(timeZone);
  if (!format) {
    // Sweden writes dates as fields need them.
    format = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'short' });
    formats.set(timeZone, format);
  }
  return format.format(at).replace(' ', 'T');
}

/** The instant of such a text. A time that is skipped when summer time begins moves by an hour. */
export function instantOf(text: string, timeZone: string): number {
  const wanted = Date.parse(`${text}Z`);
  const offset = (at: number) => Date.parse(`${localText(at, timeZone)}Z`) - Math.floor(at / 60_000) * 60_000;
  return wanted - offset(wanted - offset(wanted));
}
