/** An alert of another cell. Its link opens a city of that cell, where an operator can act. */
import { clockTime } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { Alert } from './feed';
import { namesOf, type OtherCell } from './other-cells';
import { isCalling, titleOf } from './title';

export function OtherCellAlert({ alert, cell }: { alert: Alert; cell: OtherCell }) {
  // An SOS without a trip has no city.
  const own = cell.cities.find((city) => city.id === alert.city);
  const city = own ?? cell.cities[0]!;
  return (
    <li>
      <div class="card alert" data-kind={alert.kind} data-calling={isCalling(alert) || undefined} role={isCalling(alert) ? 'alert' : undefined}>
        <p>
          <b>{titleOf(alert)}</b> <small>{alert.created_at && clockTime(alert.created_at, city.time_zone)}</small>
          {alert.taken_by && <span class="badge">{t('An operator is handling this', 'Wird von der Zentrale bearbeitet')}</span>}
        </p>
        <p>{own?.name ?? namesOf(cell)}</p>
        <p class="alert-row alert-buttons">
          <a class="button" href={`/console/alerts?city=${city.id}`}>
            {t(`Open ${city.name}`, `${city.name} öffnen`)}
          </a>
        </p>
      </div>
    </li>
  );
}
