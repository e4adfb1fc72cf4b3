/** Shows what the phone has not delivered yet, and asks the driver about a step that arrived too late to fit. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ApiError } from '../../../shared/src/gateway/api';
import { when } from '../../../shared/src/locale/local';
import { texts } from '../../../shared/src/locale/texts';
import { useModal } from '../../../shared/src/page/modal';
import { driverProblem } from '../problems';
import type { Step } from '../shift/outbox';
import type { Shift } from '../shift/shift';

const t = texts(
  {
    unsent: (what: string) => `Not sent yet: ${what}`,
    arrive: 'arrival',
    start: 'start',
    complete: 'end',
    positions: 'GPS track',
    refused: (what: string) => `Not accepted: ${what}`,
    lost: 'This trip was ended or reassigned while you had no connection.',
    office: 'If you have driven the passenger, call the office about the fare.',
    code: 'Rider’s start code',
    again: 'Send again',
    discard: 'Discard',
  },
  {
    unsent: (what: string) => `Noch nicht gesendet: ${what}`,
    arrive: 'Ankunft',
    start: 'Beginn',
    complete: 'Ende',
    positions: 'GPS-Daten',
    refused: (what: string) => `Nicht angenommen: ${what}`,
    lost: 'Dieser Auftrag wurde beendet oder neu vergeben, während Sie keine Verbindung hatten.',
    office: 'Wenn Sie den Fahrgast gefahren haben, klären Sie den Fahrpreis mit der Zentrale.',
    code: 'Code des Fahrgasts',
    again: 'Noch einmal senden',
    discard: 'Verwerfen',
  },
);

export function Unsent({ shift }: { shift: Shift }): JSX.Element | null {
  const steps = shift.unsent.value;
  const [first] = steps;
  if (first?.refusal) return <Refused key={first.key} shift={shift} step={first} error={new ApiError(409, first.refusal.reason, first.refusal.detail)} />;
  const parts = [...steps.map((step) => t()[step.type]), ...(shift.positions.hasGap.value ? [t().positions] : [])];
  if (parts.length === 0) return null;
  return (
    <p class="warning unsent" role="status">
      {t().unsent(parts.join(', '))}
    </p>
  );
}

function Refused({ shift, step, error }: { shift: Shift; step: Step; error: ApiError }): JSX.Element {
  const dialog = useModal();
  const [code, setCode] = useState('');
  const hasTrip = shift.confirmed.value?.id === step.trip;
  const needsCode = hasTrip && error.reason === 'WRONG_START_CODE';
  const steps = hasTrip ? [step] : shift.unsent.value.filter((one) => one.trip === step.trip);
  return (
    <dialog class="confirm" ref={dialog} aria-labelledby="refused" onClose={() => dialog.current?.showModal()}>
      <h1 id="refused">{t().refused(steps.map(({ type, at }) => `${t()[type]} ${when(at, shift.city.time_zone)}`).join(', '))}</h1>
      <p>
        {hasTrip ? driverProblem(error) : t().lost} {t().office}
      </p>
      {needsCode && (
        <label>
          {t().code}
          <input class="code" inputMode="numeric" autocomplete="off" maxLength={4} value={code} onInput={(event) => setCode(event.currentTarget.value)} />
        </label>
      )}
      {hasTrip && (
        <button class="main" disabled={!/^(\d{4})?$/.test(code)} onClick={() => shift.outbox.correct(step, code ? { code } : {})}>
          {t().again}
        </button>
      )}
      <button onClick={() => shift.outbox.discard(steps)}>{t().discard}</button>
    </dialog>
  );
}
