/** The closures that apply now or later, each with the button that ends it. */
import { useState } from 'preact/hooks';
import { remove, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime } from '../../../../shared/src/locale/format';
import type { LiveCity } from '../../live/feed';
import { t } from '../../locale/language';
import { Ask } from '../../parts/ask';
import { Part } from '../../parts/layout';
import { PlaceName } from '../../parts/name';
import { sectionCount } from './form';

type Closure = Schemas['ClosureView'];

interface Props {
  city: LiveCity;
  closures: readonly Closure[];
  canChange: boolean;
  /** Moves the map to a closure. */
  show: (closure: Closure) => void;
  reload: () => void;
}

export function ClosureList({ city: live, closures, canChange, show, reload }: Props) {
  const { city } = live;
  const [ending, setEnding] = useState<Closure>();
  const open = async ({ id }: Closure): Promise<string> => {
    await remove('/v1/operator/closures/{id}', { id, query: { city: city.id } });
    reload();
    return t('Street reopened.', 'Die Straße ist wieder frei.');
  };
  return (
    <Part title={t('Current and planned', 'Aktuell und geplant')}>
      {closures.length === 0 && <p class="hint">{t('No road closures.', 'Keine Sperrungen.')}</p>}
      <ul class="closure-list">
        {closures.map((closure) => (
          <li key={closure.id}>
            <div>
              <strong>{closure.reason}</strong>
              <span>
                <PlaceName city={city} at={closure.sections[0]?.middle} />, {sectionCount(closure.sections.length)}
              </span>
              <span class="hint">{period(closure, live)}</span>
            </div>
            <button class="quiet" onClick={() => show(closure)}>
              {t('Show', 'Zeigen')}
            </button>
            {canChange && <button onClick={() => setEnding(closure)}>{t('Reopen…', 'Freigeben…')}</button>}
          </li>
        ))}
      </ul>
      {ending && (
        <Ask title={t('Reopen the street?', 'Straße freigeben?')} action={t('Reopen the street', 'Straße freigeben')} submit={() => open(ending)} close={() => setEnding(undefined)}>
          <p>{ending.reason}</p>
        </Ask>
      )}
    </Part>
  );
}

function period({ from, until }: Closure, live: LiveCity): string {
  const time = (at: string): string => clockTime(at, live.city.time_zone, 'day');
  const start = Date.parse(from) <= live.now() ? t('Closed now', 'Jetzt gesperrt') : t(`From ${time(from)}`, `Ab ${time(from)}`);
  return until ? t(`${start}, until ${time(until)}`, `${start}, bis ${time(until)}`) : t(`${start}, until further notice`, `${start}, bis zur Freigabe`);
}
