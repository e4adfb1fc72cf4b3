/** The period of the books, and sales added up in one way. */
import type { Schemas } from '../../../../shared/src/gateway/api';

type SalesRow = Schemas['SalesRowView'];

export interface Period {
  from: string;
  to: string;
}

/** In minor units. */
export interface Sum {
  rides: number;
  net: number;
  tax: number;
  gross: number;
}

/** The month of a day, or one that many months later. */
export function monthOf(day: string, later = 0): Period {
  const date = new Date(day);
  const at = (month: number, dayOfMonth: number) => new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + month, dayOfMonth)).toISOString().slice(0, 10);
  return { from: at(later, 1), to: at(later + 1, 0) };
}

/** A day, or one that many days later. */
export function dayOf(day: string, later = 0): Period {
  const date = new Date(day);
  date.setUTCDate(date.getUTCDate() + later);
  const moved = date.toISOString().slice(0, 10);
  return { from: moved, to: moved };
}

export function sumOf(rows: readonly SalesRow[]): Sum {
  const add = (value: (row: SalesRow) => number) => rows.reduce((sum, row) => sum + value(row), 0);
  return { rides: add((row) => row.rides), net: add((row) => row.net.amount_minor), tax: add((row) => row.tax.amount_minor), gross: add((row) => row.gross.amount_minor) };
}

/** A sum for each name, the largest first. */
export function sumsBy(rows: readonly SalesRow[], nameOf: (row: SalesRow) => string): [name: string, sum: Sum][] {
  const names = [...new Set(rows.map(nameOf))];
  return names.map((name): [string, Sum] => [name, sumOf(rows.filter((row) => nameOf(row) === name))]).toSorted(([, a], [, b]) => b.gross - a.gross);
}
