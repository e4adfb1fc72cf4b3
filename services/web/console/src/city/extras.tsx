/** The costs that drivers can add to a ride, such as tolls, with their limits. */
import { money } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { Rule } from './words';

const LIMIT = /^extras\.([^.]+)\.max_minor$/;

export function Extras({ rules, currency }: { rules: readonly Rule[]; currency: string }) {
  const limits = rules.filter((rule) => LIMIT.test(rule.key));
  if (limits.length === 0) return null;
  const amount = (minor: string) => money({ amount_minor: Number(minor), currency });
  return (
    <section class="card part">
      <h2>{t('Extras that drivers can add', 'Auslagen, die Fahrer eintragen können')}</h2>
      <dl class="rules">
        {limits.map(({ key, value }) => (
          <div key={key}>
            <dt>
              {rules.find((rule) => rule.key === key.replace(LIMIT, 'extras.$1.name'))?.value}
              <small>{t('shown on the receipt and paid to the driver in full', 'auf der Quittung; der Fahrer bekommt alles')}</small>
            </dt>
            <dd>{t(`up to ${amount(value)}`, `bis zu ${amount(value)}`)}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
