/** A driver's statement as a CSV file, for the driver or a tax adviser. */
import type { Schemas } from '../../../../shared/src/gateway/api';
import { amountCell, spreadsheet } from '../../../../shared/src/locale/spreadsheet';
import { localText } from '../../../../shared/src/locale/zone';

const COLUMNS = ['time', 'kind', 'trip', 'payout', 'amount', 'balance', 'currency'];

/** One line for each entry, the oldest first. */
export function statementFile({ lines }: Schemas['StatementView'], zone: string): Blob {
  const rows = lines.map(({ at, kind, trip, payout, amount, balance }) => [
    at ? localText(Date.parse(at), zone).replace('T', ' ') : '',
    kind,
    trip ?? '',
    payout ?? '',
    amountCell(amount),
    amountCell(balance),
    amount?.currency ?? '',
  ]);
  return new Blob([spreadsheet([COLUMNS, ...rows], 'en')], { type: 'text/csv' });
}
