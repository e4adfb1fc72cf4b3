/** Begins a ride with somebody from the street or a rank, in two taps. */
import { useState } from 'preact/hooks';
import { texts } from '../../../shared/src/locale/texts';
import { Confirm } from '../parts/confirm';
import { currentPosition } from './position';
import type { Shift } from './shift';
import { useAction } from '../parts/use-action';

const t = texts(
  { title: 'Street hail', question: 'Is the passenger on board? The ride starts here.', start: 'Start the ride' },
  { title: 'Einsteiger', question: 'Sitzt der Fahrgast im Wagen? Die Fahrt beginnt hier und jetzt.', start: 'Fahrt beginnen' },
);

export function StreetRide({ shift }: { shift: Shift }) {
  const { isBusy, problem, run } = useAction();
  const [isAsked, setAsked] = useState(false);
  if (!shift.city.street_rides || !(shift.city.cash || shift.city.terminal)) return null;
  const start = () => {
    setAsked(false);
    run(async () => shift.startStreetRide(currentPosition()));
  };
  return (
    <>
      {problem && <p role="alert">{problem}</p>}
      <button disabled={isBusy} onClick={() => setAsked(true)}>
        {t().title}
      </button>
      {isAsked && <Confirm question={t().question} answer={t().start} yes={start} no={() => setAsked(false)} />}
    </>
  );
}
