/** The distance steps of a fare while they are edited. */
import { fieldText, quantityOf, storedNumber } from '../quantity';
import type { Step } from '../saved-rules';

export interface StepRow {
  key: number;
  from: string;
  price: string;
  /** The saved distance, which miles show only rounded. */
  savedM?: number;
}

export function stepRows(steps: readonly Step[], currency: string): StepRow[] {
  return steps.map((step, key) => ({
    key,
    from: fieldText(step.from_m, quantityOf('from_m', currency)),
    price: fieldText(step.per_km_minor, quantityOf('per_km_minor', currency)),
    savedM: step.from_m,
  }));
}

/** The steps in the order of their distances. Undefined while a row is not complete. */
export function stepsIn(rows: readonly StepRow[], currency: string): Step[] | undefined {
  const steps = [];
  for (const row of rows) {
    const from = storedNumber(row.from, quantityOf('from_m', currency), row.savedM);
    const price = storedNumber(row.price, quantityOf('per_km_minor', currency));
    if (from === undefined || price === undefined) return undefined;
    steps.push({ from_m: from, per_km_minor: price });
  }
  return steps.toSorted((a, b) => a.from_m - b.from_m);
}
