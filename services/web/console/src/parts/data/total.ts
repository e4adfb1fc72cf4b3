/** Adds amounts of money. */
import { money, type Money } from '../../../../shared/src/locale/format';

/** The sum as a text, with a part for each currency. Without amounts it is zero in `currency`. */
export function total(amounts: readonly (Money | null | undefined)[], currency?: string): string {
  const sums = new Map<string, number>();
  for (const amount of amounts) if (amount) sums.set(amount.currency, (sums.get(amount.currency) ?? 0) + amount.amount_minor);
  if (sums.size === 0 && currency) sums.set(currency, 0);
  return Array.from(sums, ([code, amount_minor]) => money({ amount_minor, currency: code })).join(' + ');
}
