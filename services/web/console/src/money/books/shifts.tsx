/** What each driver took in with each car, shift by shift. */
import { useState } from 'preact/hooks';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money, shortId } from '../../../../shared/src/locale/format';
import { t, words } from '../../locale/language';
import type { City } from '../../live/feed';
import { Nothing, Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { total } from '../../parts/data/total';
import { Scrolls } from '../../parts/scrolls';
import { fits } from '../../trips/list/filter';
import type { Period } from './sums';

type Shift = Schemas['TakingsView'];

/** More rows are shown on request. */
const ROWS = 100;
const AMOUNTS = [
  ['cash', words('CASH')],
  ['terminal', words('TERMINAL')],
  ['card', words('CARD')],
  ['account', words('ACCOUNT')],
  ['tips', t('Tips', 'Trinkgeld')],
  ['driver_share', t('Driver’s share', 'Anteil des Fahrers')],
] as const;

export function Shifts({ city, period }: { city: City; period: Period }) {
  const [text, setText] = useState('');
  const [rows, setRows] = useState(ROWS);
  const { value, problem, reload } = useLoaded(city.id, (signal) => get('/v1/operator/books/shifts', { query: { city: city.id, ...period }, signal }));
  if (!value) return <Waiting problem={problem} reload={reload} lines={8} />;
  if (value.shifts.length === 0) return <Nothing title={t('No shifts in this period', 'Keine Schichten in diesem Zeitraum')} />;
  const found = value.shifts.filter((shift) => fits(text, `${shift.driver_name ?? ''} ${shift.plate ?? ''}`)).toReversed();
  const label = t('Driver or plate', 'Fahrer oder Kennzeichen');
  return (
    <Part title={found.length === 1 ? t('1 shift', '1 Schicht') : t(`${found.length} shifts`, `${found.length} Schichten`)} aside={<input type="search" aria-label={label} placeholder={label} value={text} onInput={(event) => setText(event.currentTarget.value)} />}>
      <Scrolls label={t('Shifts', 'Schichten')}>
        <table class="entries">
          <thead>
            <tr>
              <th>{t('Driver', 'Fahrer')}</th>
              <th>{t('Plate', 'Kennzeichen')}</th>
              <th>{t('First and last ride', 'Erste und letzte Fahrt')}</th>
              <th class="number">{t('Rides', 'Fahrten')}</th>
              {AMOUNTS.map(([key, name]) => (
                <th key={key} class="number">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            <Sums shifts={found} currency={city.currency} />
            {found.slice(0, rows).map((shift) => (
              <ShiftRow key={`${shift.driver} ${shift.plate} ${shift.first_at}`} shift={shift} zone={city.time_zone} />
            ))}
          </tbody>
        </table>
      </Scrolls>
      {found.length > rows && <button onClick={() => setRows(rows + ROWS)}>{t('Show older shifts', 'Ältere zeigen')}</button>}
    </Part>
  );
}

function Sums({ shifts, currency }: { shifts: readonly Shift[]; currency: string }) {
  return (
    <tr class="books-sum">
      <td colSpan={3}>{t('Total', 'Summe')}</td>
      <td class="number">{shifts.reduce((sum, shift) => sum + shift.rides, 0)}</td>
      {AMOUNTS.map(([key]) => (
        <td key={key} class="number">
          {total(shifts.map((shift) => shift[key]), currency)}
        </td>
      ))}
    </tr>
  );
}

function ShiftRow({ shift, zone }: { shift: Shift; zone: string }) {
  const { first_at: first, last_at: last } = shift;
  return (
    <tr>
      <td>
        <a translate={false} href={`/console/drivers/${shift.driver}`}>
          {shift.driver_name ?? shortId(shift.driver)}
        </a>
      </td>
      <td translate={false}>{shift.plate}</td>
      <td>{first && last && `${clockTime(first, zone, 'day')} – ${clockTime(last, zone, 'time')}`}</td>
      <td class="number">{shift.rides}</td>
      {AMOUNTS.map(([key]) => (
        <td key={key} class="number">
          {shift[key].amount_minor === 0 ? '–' : money(shift[key])}
        </td>
      ))}
    </tr>
  );
}
