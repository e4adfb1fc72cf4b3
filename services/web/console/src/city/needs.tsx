/** What riders can need, such as space for a wheelchair, and for how long such cars are kept for them. */
import { roughly } from '../../../shared/src/locale/format';
import { language } from '../../../shared/src/locale/texts';
import { t } from '../locale/language';
import type { Rule } from './words';

const NEED = /^needs\.([^.]+)\.(.+)$/;

export function Needs({ rules }: { rules: readonly Rule[] }) {
  const needs = new Map<string, Map<string, string>>();
  for (const { key, value } of rules) {
    const [, need, field] = NEED.exec(key) ?? [];
    if (need && field) needs.set(need, (needs.get(need) ?? new Map<string, string>()).set(field, value));
  }
  if (needs.size === 0) return null;
  return (
    <section class="card part">
      <h2>{t('Vehicle requirements', 'Fahrzeugmerkmale')}</h2>
      <dl class="rules">
        {Array.from(needs, ([id, fields]) => {
          const kept = Number(fields.get('kept_s') ?? 0);
          return (
            <div key={id}>
              <dt>
                {fields.get(`names.${language.value}`) ?? fields.get('names.en') ?? id}
                {kept > 0 && <small>{t('Extra wait for other riders, to keep these cars available', 'Zusätzliche Wartezeit für andere Fahrgäste, damit diese Wagen frei bleiben')}</small>}
              </dt>
              <dd>{kept > 0 ? t(`up to ${roughly(kept)}`, `bis zu ${roughly(kept)}`) : t('not reserved', 'nicht frei gehalten')}</dd>
            </div>
          );
        })}
      </dl>
    </section>
  );
}
