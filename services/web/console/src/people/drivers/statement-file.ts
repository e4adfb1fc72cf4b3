/** A driver's statement as a CSV file, for the driver or a tax adviser. */
import type { Schemas } from '../../../../shared/src/gateway/api';
import { decimalsOf } from '../../../../shared/src/locale/currency';
import type { Money } from '../../../../shared/src/locale/format';
import { localText } from '../../../../shared/src/locale/zone';

const COLUMNS = ['time', 'kind', 'trip', 'payout', 'amount', 'balance', 'currency'];

function decimal(amount: Money | null): string {
  if (!amount) return '';
  const decimals = decimalsOf(amount.currency);
  return (amount.amount_minor / 10 ** decimals).toFixed(decimals);
}

/** One line for each entry, the oldest first. No cell has text that people entered, so none can be a formula. */
export function statementFile({ lines }: Schemas['StatementView'], zone: string): Blob {
  const rows = lines.map(({ at, kind, trip, payout, amount, balance }) => [
    at ? localText(Date.parse(at), zone).replace('T', ' ') : '',
    kind,
    trip ?? '',
    payout ?? '',
    decimal(amount),
    decimal(balance),
    amount?.currency ?? '',
  ]);
  return new Blob([[COLUMNS, ...rows].map((row) => `${row.join(',')}\r\n`).join('')], { type: 'text/csv' });
}
