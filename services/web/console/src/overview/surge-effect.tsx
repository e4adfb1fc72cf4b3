/** What riders did and got at each multiplier, from the city's own quotes and trips. */
import { get } from '../../../shared/src/gateway/api';
import { duration } from '../../../shared/src/locale/format';
import { decimal, t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import { Part, Waiting } from '../parts/layout';
import { Scrolls } from '../parts/scrolls';

/** `62 % of 310`, because a share of few says little. */
function shareOf(part: number, whole: number): string {
  if (whole === 0) return '–';
  const percent = Math.round((100 * part) / whole);
  return t(`${percent} % of ${whole}`, `${percent} % von ${whole}`);
}

export function SurgeEffect({ city }: { city: string }) {
  const { value, problem, reload } = useLoaded(city, (signal) => get('/v1/operator/surge-report', { query: { city }, signal }));
  const title = t('Effect of surge', 'Was höhere Preise bewirken');
  return (
    <Part title={title}>
      {(!value || problem) && <Waiting problem={problem} reload={reload} />}
      {value?.levels.length === 0 && <p class="hint">{t('Figures appear after the first quotes.', 'Die Zahlen erscheinen nach den ersten Preisanfragen.')}</p>}
      {value && value.levels.length > 0 && (
        <>
          <Scrolls label={t('By price', 'Nach Preis')}>
            <table class="surge-areas">
              <thead>
                <tr>
                  <th>{t('Price', 'Preis')}</th>
                  <th class="number">{t('Conversion', 'Bestellt')}</th>
                  <th class="number">{t('Wait', 'Wartezeit')}</th>
                  <th class="number">{t('Unserved', 'Nicht bedient')}</th>
                </tr>
              </thead>
              <tbody>
                {value.levels.map((level) => (
                  <tr key={level.surge_bp}>
                    <td>{decimal(level.surge_bp / 10_000)}×</td>
                    <td class="number">{shareOf(level.orders, level.quotes)}</td>
                    <td class="number">{level.mean_wait_s == null ? '–' : duration(level.mean_wait_s * 1000)}</td>
                    <td class="number">{shareOf(level.unserved, level.served + level.unserved)}</td>
                  </tr>
                ))}
              </tbody>
            </table>
          </Scrolls>
          <p class="hint">{t('Sampled from the last four weeks. Prices rise when cars are scarce, so surge is not the cause of a longer wait.', 'Eine Stichprobe der letzten vier Wochen. Preise steigen, wenn Autos knapp sind; eine längere Wartezeit ist also nicht ihre Wirkung.')}</p>
        </>
      )}
    </Part>
  );
}
