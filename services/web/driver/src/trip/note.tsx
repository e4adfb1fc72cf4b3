/** What the rider, or the office that booked the trip, has written for the driver. */
import { texts } from '../../../shared/src/locale/texts';

const t = texts({ title: 'Note for you' }, { title: 'Nachricht an Sie' });

export function Note({ text }: { text: string | null }) {
  if (!text) return null;
  return (
    <p class="note">
      <small>{t().title}</small>
      {text}
    </p>
  );
}
