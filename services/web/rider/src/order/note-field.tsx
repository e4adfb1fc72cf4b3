/** What the rider tells the driver, such as where they wait. */
import { texts } from '../../../shared/src/locale/texts';

const t = texts(
  {
    title: 'Note to the driver',
    hint: 'Only drivers who are offered your ride see it.',
    example: 'At the back entrance, two bags',
    left: (count: number) => (count === 1 ? '1 character left' : `${count} characters left`),
  },
  {
    title: 'Nachricht an den Fahrer',
    hint: 'Nur Fahrer, die Ihre Fahrt bekommen, lesen sie.',
    example: 'Am Hintereingang, zwei Taschen',
    left: (count) => `Noch ${count} Zeichen`,
  },
);

/** The gateway refuses a longer one. */
const LENGTH_MAX = 200;
/** From here on, the rider sees how much they can still write. */
const SHORT_OF_SPACE = 50;

interface FieldProps {
  text: string;
  change: (text: string) => void;
}

export function NoteField({ text, change }: FieldProps) {
  const left = LENGTH_MAX - text.length;
  return (
    <>
      <label>
        {t().title}
        <textarea name="note" rows={2} maxLength={LENGTH_MAX} placeholder={t().example} value={text} onInput={(event) => change(event.currentTarget.value)} />
      </label>
      <p class="hint" role="status">
        {left > SHORT_OF_SPACE ? t().hint : t().left(left)}
      </p>
    </>
  );
}
