/** A field for an amount of money, as people write it: `12.50` or `12,50`. */
import { decimalsOf } from '../../../shared/src/locale/currency';
import type { Money } from '../../../shared/src/locale/format';
import { LOCALE, t } from '../locale/language';

/** The amount of a text, or undefined if it is none. */
export function parseAmount(text: string, currency: string): Money | undefined {
  const decimals = decimalsOf(currency);
  const match = /^(\d{1,9})(?:[.,](\d+))?$/.exec(text.trim());
  const fraction = match?.[2] ?? '';
  if (!match || fraction.length > decimals) return undefined;
  return { amount_minor: Number(match[1] + fraction.padEnd(decimals, '0')), currency };
}

/** The amount in a form. */
export function amountIn(fields: FormData, name: string, currency: string): Money | undefined {
  const text = String(fields.get(name) ?? '').trim();
  if (!text) return undefined;
  const amount = parseAmount(text, currency);
  if (!amount) throw new Error(t(`${text} is not an amount in ${currency}. Enter it like ${(12.5).toFixed(decimalsOf(currency))}.`, `${text} ist kein Betrag in ${currency}: Schreiben Sie ihn wie ${(12.5).toFixed(decimalsOf(currency)).replace('.', ',')}.`));
  return amount;
}

/** The amount in a required field, for which zero makes no sense. */
export function positiveAmountIn(fields: FormData, name: string, currency: string): Money {
  const amount = amountIn(fields, name, currency);
  if (!amount?.amount_minor) throw new Error(t('Enter an amount above zero.', 'Geben Sie einen Betrag über null ein.'));
  return amount;
}

function typed(minor: number, currency: string): string {
  const decimals = decimalsOf(currency);
  return (minor / 10 ** decimals).toLocaleString(LOCALE, { minimumFractionDigits: decimals, useGrouping: false, numberingSystem: 'latn' });
}

interface Props {
  name: string;
  label: string;
  currency: string;
  hint?: string;
  required?: boolean;
  /** What the field has at first, in minor units. */
  minor?: number | null | undefined;
}

export function AmountField({ name, label, currency, hint, required = false, minor }: Props) {
  return (
    <label>
      {label}
      <span class="amount">
        <input name={name} inputMode="decimal" autocomplete="off" required={required} defaultValue={typeof minor === 'number' ? typed(minor, currency) : ''} />
        {currency}
      </span>
      {hint && <small class="hint">{hint}</small>}
    </label>
  );
}
