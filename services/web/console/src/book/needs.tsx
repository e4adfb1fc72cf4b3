/** What the vehicle must offer, such as space for a wheelchair. */
import { language } from '../../../shared/src/locale/texts';
import type { ServedCity } from '../city/served';
import { t } from '../locale/language';

interface Props {
  /** What riders can need in the city. */
  needs: ServedCity['needs'];
  wanted: readonly string[];
  change: (wanted: string[]) => void;
}

export function NeedsField({ needs, wanted, change }: Props) {
  if (needs.length === 0) return null;
  return (
    <fieldset>
      <legend>{t('Vehicle requirements', 'Fahrzeugmerkmale')}</legend>
      {needs.map(({ id, names }) => (
        <label key={id} class="choice">
          <input
            type="checkbox"
            checked={wanted.includes(id)}
            onChange={({ currentTarget: { checked } }) => change(checked ? [...wanted, id] : wanted.filter((one) => one !== id))}
          />{' '}
          {names[language.value] ?? names['en'] ?? Object.values(names)[0] ?? id}
        </label>
      ))}
    </fieldset>
  );
}
