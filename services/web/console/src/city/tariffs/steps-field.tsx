/** Other prices for the later part of long rides. */
import { t } from '../../locale/language';
import { perDistance } from '../plain';
import type { StepRow } from './steps';
import { NumberField } from '../value-field';

export function StepsField({ rows, change, currency }: { rows: readonly StepRow[]; change: (rows: StepRow[]) => void; currency: string }) {
  const set = (row: StepRow, more: Partial<StepRow>) => change(rows.map((one) => (one === row ? { ...row, ...more } : one)));
  const add = () => change([...rows, { key: (rows.at(-1)?.key ?? 0) + 1, from: '', price: '' }]);
  return (
    <div class="form-rows">
      {rows.map((row) => (
        <div key={row.key} class="form-row">
          <label>
            {t('After a distance of', 'Ab einer Strecke von')}
            <NumberField rule="from_m" currency={currency} text={row.from} change={(from) => set(row, { from })} />
          </label>
          <label>
            {perDistance()}
            <NumberField rule="per_km_minor" currency={currency} text={row.price} change={(price) => set(row, { price })} />
          </label>
          <button type="button" class="quiet icon" aria-label={t('Remove this price', 'Diesen Preis entfernen')} onClick={() => change(rows.filter((one) => one !== row))}>
            ✕
          </button>
        </div>
      ))}
      <button type="button" class="quiet more" onClick={add}>
        {t('Add a price for longer rides', 'Preis für längere Fahrten hinzufügen')}
      </button>
    </div>
  );
}
