/** Commissions: people write percent, and the API has hundredths of a percent. */
import { textOf } from '../../parts/ask';
import { t } from '../../locale/language';

export function percent(fields: FormData, name: string): number {
  const text = textOf(fields, name) || '0';
  const value = Math.round(Number(text.replace(',', '.')) * 100);
  if (!(value >= 0 && value <= 10_000)) throw new Error(t(`${text} is not a percentage from 0 to 100.`, `${text} ist kein Prozentwert von 0 bis 100.`));
  return value;
}
