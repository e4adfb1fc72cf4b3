/** Shows what the shapes and colours mean, how many drivers there are in each state, and hides states. */
import { query, setQuery } from '../../../../shared/src/page/address';
import { isDark } from '../../../../shared/src/page/theme';
import { decimal, t } from '../../locale/language';
import { STATUSES, SURGE } from './colours';
import type { LiveCity } from '../feed';

/** The address can contain the hidden states, such as `hide=free,offered`. */
function hidden(parameters: URLSearchParams): string[] {
  return (parameters.get('hide') ?? '').split(',').filter(Boolean);
}

/** The statuses that are shown, as bits. */
export function shownBits(parameters: URLSearchParams): number {
  const hides = hidden(parameters);
  const bits = STATUSES.filter((one) => hides.includes(one.key)).map((one) => 1 << one.bit);
  return bits.reduce((shown, bit) => shown & ~bit, 0b111111);
}

const SHAPES: Record<(typeof STATUSES)[number]['key'], string> = {
  free: 'M8 2.5a5.5 5.5 0 1 0 0 11a5.5 5.5 0 1 0 0-11z',
  offered: 'M8 1.2 14.8 8 8 14.8 1.2 8z',
  'to-rider': 'M8 1 14 14 8 11 2 14z',
  'with-rider': 'M3 3h10v10H3z',
};

export function StatusShape({ status }: { status: (typeof STATUSES)[number] }) {
  return (
    <svg viewBox="0 0 16 16" width="14" height="14" aria-hidden="true">
      <path d={SHAPES[status.key]} fill={isDark.value ? status.dark : status.light} />
    </svg>
  );
}

/** The state of a driver with its shape. */
export function DriverStatus({ city, id }: { city: LiveCity; id: string }) {
  void city.version.value;
  const number = city.vehicles.numbers.get(id);
  const status = STATUSES.find((one) => number !== undefined && one.bit === city.vehicles.statusOf(number));
  return (
    <span class="driver-status">
      {status && <StatusShape status={status} />}
      {status?.label ?? t('Offline', 'Offline')}
    </span>
  );
}

export function Legend({ city }: { city: LiveCity }) {
  void city.version.value;
  const counts = city.vehicles.countByStatus();
  const hides = hidden(query.value);
  const toggle = (key: string) => {
    const next = hides.includes(key) ? hides.filter((one) => one !== key) : [...hides, key];
    setQuery({ hide: next.join(',') }, true);
  };
  return (
    <section class="legend" aria-label={t('Drivers by status', 'Fahrer nach Status')}>
      {STATUSES.map((status) => (
        <button key={status.key} class="quiet" aria-pressed={!hides.includes(status.key)} onClick={() => toggle(status.key)}>
          <StatusShape status={status} />
          <span>{status.label}</span> <b>{counts[status.bit]}</b>
        </button>
      ))}
      {city.surge.length > 0 && <SurgeScale />}
    </section>
  );
}

function SurgeScale() {
  const hue = isDark.value ? SURGE.dark : SURGE.light;
  const stops = SURGE.opacity.map((opacity) => hue + Math.round(opacity * 255).toString(16).padStart(2, '0'));
  return (
    <span class="surge-scale">
      {t('Surge', 'Zuschlag')} {decimal(SURGE.range[0], 0)}×
      <i style={{ background: `linear-gradient(to right, ${stops.join(', ')})` }} />
      {decimal(SURGE.range[1])}×
    </span>
  );
}

/** A small line in the corner of the map. */
export function Credits({ city }: { city: LiveCity }) {
  return (
    <div class="credits">
      {city.city.has_map && (
        <a href="https://www.openstreetmap.org/copyright" target="_blank" rel="noreferrer">
          © OpenStreetMap contributors
        </a>
      )}
      <details>
        <summary>{t('Sources', 'Quellen')}</summary>
        <div class="card">
          <p>{city.city.source}</p>
          <a href="/console/licenses.md">{t('Software licences', 'Lizenzen der Software')}</a>
        </div>
      </details>
    </div>
  );
}
