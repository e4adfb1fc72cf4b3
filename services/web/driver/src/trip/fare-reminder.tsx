/** Keeps the cash fare of the last ride on the screen while the next offer or trip is shown. */
import type { JSX } from 'preact';
import { amount } from '../../../shared/src/locale/local';
import { texts } from '../../../shared/src/locale/texts';
import type { Shift } from '../shift/shift';

const t = texts(
  { collect: (sum: string) => `Collect ${sum} in cash for the last ride. Tap when done.` },
  { collect: (sum: string) => `Kassieren Sie ${sum} bar für die letzte Fahrt. Danach hier tippen.` },
);

export function FareReminder({ shift }: { shift: Shift }): JSX.Element | null {
  const charge = shift.toCollect.value?.charge;
  if (!charge) return null;
  return (
    <button class="warning" onClick={() => shift.closeFare()}>
      {t().collect(amount(charge))}
    </button>
  );
}
