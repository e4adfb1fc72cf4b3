/** The form for a new vehicle type, which begins with the prices of another one. */
import { post } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';
import { TextField } from '../../people/customers/text-field';
import type { DialogProps } from '../change/change-dialog';
import { className } from '../saved-rules';

/** `Großraum Taxi` becomes `grossraum_taxi`. */
function idOf(name: string, taken: readonly string[]): string {
  const letters = name.toLowerCase().replaceAll('ß', 'ss').normalize('NFD').replaceAll(/\p{M}/gu, '');
  const id = (letters.match(/[a-z][a-z\d]*/g) ?? []).join('_').slice(0, 20);
  return id && !taken.includes(id) ? id : `type_${taken.length + 1}`;
}

export function AddClass({ rules, saved, close }: DialogProps) {
  const { products, version } = rules.file;
  const submit = async (fields: FormData) => {
    const name = textOf(fields, 'name');
    const product = { id: idOf(name, products), name, seats: Number(textOf(fields, 'seats')), like: textOf(fields, 'like') };
    await post('/v1/operator/rules/changes', { city: rules.city, version: version ?? '', edit: { type: 'add_product', product } });
    saved();
    return t(`${name} is saved. Restart hexcab to offer it.`, `${name} ist gespeichert. Starten Sie hexcab neu, um die Fahrzeugart anzubieten.`);
  };
  return (
    <Ask title={t('Add a vehicle type', 'Fahrzeugart hinzufügen')} action={t('Add', 'Hinzufügen')} submit={submit} close={close}>
      <TextField name="name" label={t('Name shown to riders', 'Name für Fahrgäste')} required maxLength={40} />
      <label>
        {t('Passenger seats', 'Fahrgastplätze')}
        <input name="seats" type="number" required min={1} max={60} defaultValue={4} />
      </label>
      <label>
        {t('Copy prices from', 'Preise übernehmen von')}
        <select name="like">
          {products.map((product) => (
            <option key={product} value={product}>
              {className(rules, product)}
            </option>
          ))}
        </select>
      </label>
      <p class="hint">{t('Restart hexcab to apply a new vehicle type. Until then, no other rule can be changed.', 'Eine neue Fahrzeugart braucht einen Neustart von hexcab. Bis dahin kann keine andere Regel geändert werden.')}</p>
    </Ask>
  );
}
