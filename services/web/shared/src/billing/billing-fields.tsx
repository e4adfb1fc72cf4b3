/** The fields of an order on a customer's account. `detailsIn` reads them. */
import { centreText, COST_CENTRE, fieldName, fitsPattern, type BillingDetails, type OrderForm } from './billing';
import { texts } from '../locale/texts';

const t = texts(
  { centre: 'Cost centre', choose: 'Choose…', optional: (label: string) => `${label} (optional)`, like: (example: string) => `Use the format ${example}.` },
  { centre: 'Kostenstelle', choose: 'Wählen…', optional: (label) => `${label} (optional)`, like: (example) => `Schreiben Sie es wie ${example}.` },
);

export function BillingFields({ form, before }: { form: OrderForm; before?: BillingDetails | undefined }) {
  const centres = form.cost_centres;
  return (
    <>
      {centres.length > 0 && (
        <label>
          {t().centre}
          <select name={COST_CENTRE} required>
            {centres.length > 1 && <option value="">{t().choose}</option>}
            {centres.map(({ code, name }) => (
              <option key={code} value={code} {...(code === before?.cost_centre && { defaultSelected: true })} translate={false}>
                {centreText(code, name)}
              </option>
            ))}
          </select>
        </label>
      )}
      {form.fields.map(({ label, is_required: isRequired, pattern, example }) => (
        <label key={label}>
          {isRequired ? label : t().optional(label)}
          <input
            name={fieldName(label)}
            required={isRequired}
            maxLength={100}
            autocomplete="off"
            placeholder={example ?? ''}
            defaultValue={before?.fields.find((field) => field.label === label)?.value ?? ''}
            onInput={({ currentTarget: input }) => input.setCustomValidity(fitsPattern(input.value.trim(), pattern) ? '' : t().like(example ?? ''))}
          />
        </label>
      ))}
    </>
  );
}
