/** Tells the driver what the office has changed about their trip, until they tap it. */
import type { JSX } from 'preact';
import { texts } from '../../../shared/src/locale/texts';
import type { Shift } from '../shift/shift';

const t = texts(
  {
    notice: (part: string) => `The office has changed the ${part}. Tap to acknowledge.`,
  },
  {
    notice: (part: string) => `Die Zentrale hat ${part} geändert. Tippen Sie hier, wenn Sie es gesehen haben.`,
  },
);

const parts: () => Record<string, string> = texts(
  { TIME: 'pickup time', PICKUP: 'pickup', DESTINATION: 'destination', VEHICLE: 'requirements', PAYMENT: 'payment', PRICE: 'price', PASSENGER: 'passengers', NOTE: 'note' },
  { TIME: 'die Abholzeit', PICKUP: 'den Abholort', DESTINATION: 'das Ziel', VEHICLE: 'die Merkmale', PAYMENT: 'die Zahlung', PRICE: 'den Preis', PASSENGER: 'die Fahrgäste', NOTE: 'die Notiz' },
);

export function EditNotice({ shift, trip }: { shift: Shift; trip: string }): JSX.Element | null {
  const message = shift.edited.value;
  const part = parts()[message?.reason ?? ''];
  if (message?.trip !== trip || !part) return null;
  return (
    <div role="alert">
      <button class="warning" onClick={() => shift.closeEdited()}>
        {t().notice(part)}
      </button>
    </div>
  );
}
