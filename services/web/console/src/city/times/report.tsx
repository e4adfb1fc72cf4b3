/** Announced against real driving times, by week, hour and district. */
import type { ComponentChildren } from 'preact';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { duration } from '../../../../shared/src/locale/format';
import { query, setQuery } from '../../../../shared/src/page/address';
import type { City } from '../../live/feed';
import { t } from '../../locale/language';
import { dayText } from '../../parts/data/day';
import { useLoaded } from '../../parts/data/load';
import { Part, Switch, Waiting } from '../../parts/layout';
import { PlaceName } from '../../parts/name';
import { Scrolls } from '../../parts/scrolls';
import { share } from './words';

type Drive = keyof Schemas['ArrivalsView'];
type Row = readonly [key: string, name: ComponentChildren, figures: Schemas['ArrivalsView']];

const DISTRICTS_MAX = 12;
/** As in the alert of Prometheus. */
const LATE_SHARE_MAX = 0.2;
const DRIVES = [
  ['pickups', t('To the pickup', 'Anfahrten')],
  ['rides', t('With the rider', 'Fahrten')],
] as const;

export function ArrivalReport({ city }: { city: City }) {
  const { value, problem, reload } = useLoaded(city.id, (signal) => get('/v1/operator/arrival-report', { query: { city: city.id }, signal }));
  const drive: Drive = query.value.get('drive') === 'rides' ? 'rides' : 'pickups';
  const weeks = value?.weeks.map(({ monday, figures }): Row => [monday, dayText(monday), figures]) ?? [];
  const hours = value?.hours.map(({ hour, figures }): Row => [String(hour), `${String(hour).padStart(2, '0')}:00`, figures]) ?? [];
  const districts = value?.districts.slice(0, DISTRICTS_MAX).map(({ centre, figures }): Row => [`${centre.lat},${centre.lon}`, <District key="name" city={city} centre={centre} />, figures]) ?? [];
  const hasDrives = weeks.some(([, , figures]) => figures[drive]);
  return (
    <Part title={t('Predicted and actual times', 'Angekündigte und tatsächliche Zeiten')} aside={<Switch name={t('Legs', 'Strecken')} options={DRIVES} value={drive} choose={(chosen) => setQuery({ drive: chosen })} />}>
      {(!value || problem) && <Waiting problem={problem} reload={reload} lines={8} />}
      {value && !hasDrives && <p class="hint">{t('Figures appear after the first completed rides.', 'Die Zahlen erscheinen nach den ersten beendeten Fahrten.')}</p>}
      {hasDrives && (
        <>
          <p class="hint">{t('Averages in minutes, sampled from the last four weeks. A leg is late if it overruns its prediction by three minutes and by half.', 'Mittelwerte in Minuten, aus einer Stichprobe der letzten vier Wochen. Verspätet ist, was drei Minuten und die Hälfte der Zeit länger dauert als angekündigt.')}</p>
          <Drives name={t('Week of', 'Woche ab')} rows={weeks} drive={drive} />
          <Drives name={t('Near', 'Nahe')} rows={districts} drive={drive} />
          <Drives name={t('Hour', 'Stunde')} rows={hours} drive={drive} />
        </>
      )}
    </Part>
  );
}

function District({ city, centre }: { city: City; centre: Schemas['PointView'] }) {
  return (
    <a href={`/console/map?at=${centre.lat.toFixed(4)},${centre.lon.toFixed(4)},13`}>
      <PlaceName city={city} at={centre} />
    </a>
  );
}

function Drives({ name, rows, drive }: { name: string; rows: readonly Row[]; drive: Drive }) {
  return (
    <Scrolls label={name}>
      <table class="arrival-table">
        <thead>
          <tr>
            <th>{name}</th>
            <th class="number">{t('Legs', 'Strecken')}</th>
            <th class="number">{t('Predicted', 'Angekündigt')}</th>
            <th class="number">{t('Actual', 'Tatsächlich')}</th>
            <th class="number">{t('Error', 'Abweichung')}</th>
            <th class="number">{t('Late', 'Verspätet')}</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(
            ([key, title, { [drive]: drives }]) =>
              drives && (
                <tr key={key}>
                  <th scope="row">{title}</th>
                  <td class="number">{drives.count}</td>
                  <td class="number">{duration(drives.announced_s * 1000)}</td>
                  <td class="number">{duration(drives.real_s * 1000)}</td>
                  <td class="number">{duration(drives.error_s * 1000)}</td>
                  <td class="number">{drives.late_share > LATE_SHARE_MAX ? <strong>{share(drives.late_share)}</strong> : share(drives.late_share)}</td>
                </tr>
              ),
          )}
        </tbody>
      </table>
    </Scrolls>
  );
}
