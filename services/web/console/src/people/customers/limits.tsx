/** The limits that members, desks and vouchers have in common: one cost centre, and the highest price of a ride. */
import { useState } from 'preact/hooks';
import { centreText } from '../../../../shared/src/billing/billing';
import { may } from '../fleets/me';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, textOf } from '../../parts/ask';
import { inCity, type CustomerProps } from './customer';

interface Limits {
  cost_centre: string | null;
  max_ride_minor: number | null;
}

export function LimitFields({ customer, city, needsCentre = false }: Omit<CustomerProps, 'changed'> & { needsCentre?: boolean }) {
  return (
    <>
      {customer.cost_centres.length > 0 && (
        <label>
          {t('Cost centre', 'Kostenstelle')}
          <select name="cost_centre">
            {!needsCentre && <option value="">{t('Any', 'Jede')}</option>}
            {customer.cost_centres.map(({ code, title }) => (
              <option key={code} value={code}>
                {centreText(code, title ?? '')}
              </option>
            ))}
          </select>
        </label>
      )}
      <AmountField name="max_ride" label={t('Maximum fare (optional)', 'Höchstpreis je Fahrt (optional)')} currency={city.currency} />
    </>
  );
}

export function limitsIn(fields: FormData, city: City): Limits {
  return { cost_centre: textOf(fields, 'cost_centre') || null, max_ride_minor: amountIn(fields, 'max_ride', city.currency)?.amount_minor ?? null };
}

/** The limits in words, and further facts. */
export function limitsText({ cost_centre: centre, max_ride_minor: max }: Limits, city: City, ...more: (string | false | null)[]): string {
  const price = max ? inCity(max, city) : undefined;
  return [centre && t(`Cost centre ${centre}`, `Kostenstelle ${centre}`), price && t(`up to ${price} per ride`, `bis ${price} pro Fahrt`), ...more].filter(Boolean).join(' · ');
}

interface RemoveProps {
  /** What is removed. */
  name: string;
  action?: string;
  /** What that means for rides. */
  effect: string;
  remove: () => Promise<void>;
}

/** A button that asks before it ends the right to order. */
export function Remove({ name, action = t('Remove', 'Entfernen'), effect, remove }: RemoveProps) {
  const [isAsked, setAsked] = useState(false);
  if (!may('payments:write')) return null;
  const submit = () => remove().then(() => t(`${name} can no longer book.`, `Mit ${name} kann nicht mehr bestellt werden.`));
  return (
    <>
      <button class="quiet at-end" aria-label={`${action}: ${name}`} onClick={() => setAsked(true)}>
        {action}…
      </button>
      {isAsked && (
        <Ask title={`${action}: ${name}`} action={action} submit={submit} close={() => setAsked(false)}>
          <p>{effect}</p>
        </Ask>
      )}
    </>
  );
}
