/** Where prices are higher at present, by the names of places. */
import { get } from '../../../shared/src/gateway/api';
import { decimal, t } from '../locale/language';
import type { LiveCity, SurgeArea } from '../live/feed';
import { Part, Waiting } from '../parts/layout';
import { usePolled } from '../parts/data/load';
import { PlaceName } from '../parts/name';

const RELOAD_MS = 5_000;
const AREAS_MAX = 8;

function middleOf({ ring }: SurgeArea): { lat: number; lon: number } {
  // The first corner is there twice.
  const corners = ring.slice(1);
  const mean = (which: number) => Number((corners.reduce((sum, corner) => sum + corner[which]!, 0) / corners.length).toFixed(4));
  return { lat: mean(1), lon: mean(0) };
}

export function Surge({ city }: { city: LiveCity }) {
  const { id } = city.city;
  const { value, problem, reload } = usePolled(id, (signal) => get('/v1/surge', { query: { city: id }, signal }), RELOAD_MS);
  // The live map's data has the outlines.
  void city.version.value;
  const cells = value?.cells.toSorted((a, b) => b.surge_bp - a.surge_bp) ?? [];
  const others = cells.length - AREAS_MAX;
  return (
    <Part title={t('Current surge', 'Höhere Preise jetzt')}>
      {(!value || problem) && <Waiting problem={problem} reload={reload} />}
      {value && cells.length === 0 && <p class="hint">{t('No surge anywhere.', 'Überall gelten die üblichen Preise.')}</p>}
      {cells.length > 0 && (
        <div class="scrolls">
          <table class="surge-areas">
            <thead>
              <tr>
                <th>{t('Near', 'Nahe')}</th>
                <th class="number">{t('Price', 'Preis')}</th>
                <th class="number">{t('Requests', 'Anfragen')}</th>
                <th class="number">{t('Available cars', 'Freie Wagen')}</th>
              </tr>
            </thead>
            <tbody>
              {cells.slice(0, AREAS_MAX).map((cell) => (
                <tr key={cell.cell}>
                  <td>
                    <Area city={city} area={city.surge.find((area) => area.cell === cell.cell)} />
                  </td>
                  <td class="number">{decimal(cell.surge_bp / 10_000)}×</td>
                  <td class="number">{cell.demand}</td>
                  <td class="number">{cell.supply}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {others > 0 && <p class="hint">{t(`The map shows ${others} more.`, `Die Karte zeigt ${others} weitere.`)}</p>}
    </Part>
  );
}

function Area({ city, area }: { city: LiveCity; area: SurgeArea | undefined }) {
  if (!area) return <a href="/console/map">{t('Show on the map', 'Auf der Karte zeigen')}</a>;
  const middle = middleOf(area);
  return (
    <a href={`/console/map?at=${middle.lat},${middle.lon},14`}>
      <PlaceName city={city.city} at={middle} />
    </a>
  );
}
