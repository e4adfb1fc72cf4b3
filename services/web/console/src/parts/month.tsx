/** Limits a list to one month in the city's time zone. The choice is in the address. */
import { query, setQuery } from '../../../shared/src/page/address';
import { localText } from '../../../shared/src/locale/zone';
import { LOCALE, t } from '../locale/language';

const monthOf = (at: string, zone: string) => localText(Date.parse(at), zone).slice(0, 7);

/** The chosen month, such as `2026-12`, or nothing. */
const chosenMonth = () => /^\d{4}-(?:0[1-9]|1[0-2])$/.exec(query.value.get('month') ?? '')?.[0] ?? '';

/** Whether a time is in the chosen month. */
export function ofMonth(at: string | null, zone: string): boolean {
  const month = chosenMonth();
  return !month || (!!at && monthOf(at, zone) === month);
}

/** Offers the months of these times. */
export function MonthFilter({ times, zone }: { times: readonly (string | null)[]; zone: string }) {
  const chosen = chosenMonth();
  const months = [...new Set([chosen, ...times.map((at) => (at ? monthOf(at, zone) : ''))])].filter(Boolean).toSorted().toReversed();
  if (months.length === 0) return null;
  return (
    <select class="filter" aria-label={t('Month', 'Monat')} value={chosen} onChange={(event) => setQuery({ month: event.currentTarget.value })}>
      <option value="">{t('All months', 'Alle Monate')}</option>
      {months.map((month) => (
        <option key={month} value={month}>
          {new Date(`${month}-01`).toLocaleDateString(LOCALE, { timeZone: 'UTC', month: 'long', year: 'numeric' })}
        </option>
      ))}
    </select>
  );
}
