/** Tells the driver what has changed about their trip, until they tap it. */
import type { JSX } from 'preact';
import { texts } from '../../../shared/src/locale/texts';
import type { Shift } from '../shift/shift';

const t = texts(
  {
    notice: (part: string) => `Changed: ${part}. Tap to acknowledge.`,
  },
  {
    notice: (part: string) => `Geändert: ${part}. Tippen Sie hier, wenn Sie es gesehen haben.`,
  },
);

const parts: () => Record<string, string> = texts(
  { TIME: 'pickup time', PICKUP: 'pickup', DESTINATION: 'destination', VEHICLE: 'requirements', PAYMENT: 'payment', PRICE: 'price', PASSENGER: 'passengers', NOTE: 'note' },
  { TIME: 'Abholzeit', PICKUP: 'Abholort', DESTINATION: 'Ziel', VEHICLE: 'Merkmale', PAYMENT: 'Zahlung', PRICE: 'Preis', PASSENGER: 'Fahrgäste', NOTE: 'Notiz' },
);

export function EditNotice({ shift, trip }: { shift: Shift; trip: string }): JSX.Element | null {
  const message = shift.edited.value;
  const part = (message?.reason ?? '').split(',').flatMap((name) => parts()[name] ?? []).join(', ');
  if (message?.trip !== trip || !part) return null;
  return (
    <div role="alert">
      <button class="warning" onClick={() => shift.closeEdited()}>
        {t().notice(part)}
      </button>
    </div>
  );
}
