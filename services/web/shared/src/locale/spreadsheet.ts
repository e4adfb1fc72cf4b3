/** Writes CSV files that a spreadsheet opens as they are, and in which it runs nothing. `libs/text` does this for the services. */
import { decimalsOf } from './currency';
import { printable } from './printable';

/** A number with its decimals, or a text. */
export type Cell = string | { value: number; decimals: number } | null | undefined;

/** Spreadsheets take a cell that begins with one of these signs for a formula, also within quotes. */
const FORMULA = /^[\s"]*[=+\-@＝＋－＠]/;
/** Without it, Excel does not read the file as UTF-8. */
const BYTE_ORDER_MARK = '\uFEFF';

export function amountCell(amount: { amount_minor: number; currency: string } | null | undefined): Cell {
  if (!amount) return null;
  const decimals = decimalsOf(amount.currency);
  return { value: amount.amount_minor / 10 ** decimals, decimals };
}

export function spreadsheet(rows: readonly (readonly Cell[])[], locale: string): string {
  return BYTE_ORDER_MARK + spreadsheetLines(rows, locale);
}

/** Where numbers have a decimal comma, spreadsheets expect semicolons between cells. */
export function spreadsheetLines(rows: readonly (readonly Cell[])[], locale: string): string {
  const hasComma = (0.5).toLocaleString(locale).includes(',');
  const write = (cell: Cell) => {
    if (!cell) return '';
    if (typeof cell !== 'string') return cell.value.toFixed(cell.decimals).replace('.', hasComma ? ',' : '.');
    // A spreadsheet with the other separator would begin a cell in the middle of the text.
    const parts = printable(cell).replace(/[\t\n ]+/g, ' ').split(/([,;])/);
    const text = parts.map((part) => (FORMULA.test(part) ? `'${part}` : part)).join('');
    return `"${text.replaceAll('"', '""')}"`;
  };
  return rows.map((row) => `${row.map(write).join(hasComma ? ';' : ',')}\r\n`).join('');
}
