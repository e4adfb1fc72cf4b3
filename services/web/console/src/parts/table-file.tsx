/** What the imports of tables have in common. */
import { t } from '../locale/language';

export function UnusedColumns({ names }: { names: readonly string[] }) {
  if (names.length === 0) return null;
  return (
    <p>
      {t('Columns that are not imported:', 'Spalten, die nicht importiert werden:')} <b translate={false}>{names.join(', ')}</b>
    </p>
  );
}

/** The gateway names only the first problems of a file, and counts all of them. */
export function FurtherProblems({ count }: { count: number }) {
  if (count === 0) return null;
  return <p>{t(`Further lines with an error, which are not listed: ${count}`, `Weitere Zeilen mit einem Fehler, die hier fehlen: ${count}`)}</p>;
}

export function DateOrderField({ value = '' }: { value?: string | null | undefined }) {
  const orders = [
    ['', t('As in the file', 'Wie in der Datei')],
    ['day-first', t('Day first: 30/05/2027', 'Tag zuerst: 30/05/2027')],
    ['month-first', t('Month first: 05/30/2027', 'Monat zuerst: 05/30/2027')],
    ['year-first', t('Year first: 27/05/30', 'Jahr zuerst: 27/05/30')],
  ] as const;
  return (
    <label>
      {t('Date order', 'Reihenfolge im Datum')}
      <select name="date_order">
        {orders.map(([order, text]) => (
          <option key={order} value={order} {...(order === value && { defaultSelected: true })}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
