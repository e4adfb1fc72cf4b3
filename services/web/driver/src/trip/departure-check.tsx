/** Asks a driver whose car has not set out whether they are coming. */
import type { JSX } from 'preact';
import { texts } from '../../../shared/src/locale/texts';
import { useAction } from '../parts/use-action';
import type { Shift } from '../shift/shift';

const t = texts(
  { question: 'Are you on your way? Drive off or tap here, or another driver can get this trip.' },
  { question: 'Sind Sie unterwegs? Fahren Sie los oder tippen Sie hier, sonst kann jemand anders den Auftrag bekommen.' },
);

export function DepartureCheck({ shift }: { shift: Shift }): JSX.Element | null {
  const { isBusy, problem, run } = useAction();
  const trip = shift.trip.value;
  if (trip?.state !== 'EN_ROUTE' || trip.id !== shift.askedAbout.value) return null;
  return (
    <div role="alert">
      <button class="warning" disabled={isBusy} onClick={() => run(() => shift.confirmDeparture(trip.id))}>
        {t().question}
      </button>
      {problem}
    </div>
  );
}
