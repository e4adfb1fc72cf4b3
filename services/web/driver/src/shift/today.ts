/** The earnings of today, for the first page. */
import { signal } from '@preact/signals';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { addDays, dayOf, earned, readStatements, type Line } from '../earnings/statement';

export const today = signal<Line['amount']>(null);

export async function loadToday(city: City): Promise<void> {
  const day = dayOf(cityNow(), city);
  const statements = await readStatements(city, day, addDays(day, 1));
  // A driver who has never earned anything has no statement.
  const currency = city.products[0]?.cancellation_fee.currency;
  const lines = statements.flatMap((statement) => statement.lines).filter((line) => line.amount?.currency === currency);
  today.value = currency ? { amount_minor: earned(lines), currency } : null;
}
