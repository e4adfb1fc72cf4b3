/** The vehicle classes with their fares, fees and times: a table of all, and the form that changes one. */
import { useState } from 'preact/hooks';
import { t } from '../../locale/language';
import { Scrolls } from '../../parts/scrolls';
import { ChangeDialog, type DialogProps } from '../change/change-dialog';
import { byInterest, isExplained, plainMeaning, plainName, plainValue } from '../plain';
import { className, stepsOf, valueOf, type SavedRules } from '../saved-rules';
import { stepRows, stepsIn, type StepRow } from './steps';
import { StepsField } from './steps-field';
import { typedValue, ValueField } from '../value-field';

/** The fields of a class, each as the end of its key. */
const GROUPS = [
  [t('Fare', 'Fahrpreis'), ['fare.base_minor', 'fare.per_km_minor', 'fare.per_minute_minor', 'fare.minimum_minor']],
  [t('Fees and times', 'Gebühren und Zeiten'), ['fare.booking_fee_minor', 'fare.cancellation_minor', 'fare.free_cancellation_s', 'fare.waiting_free_s', 'fare.waiting_per_minute_minor']],
  [t('Tax and driver', 'Steuer und Fahrer'), ['fare.tax', 'fare.prices_include_tax', 'fare.driver_share', 'meter.reserve', 'meter.limit']],
  [t('Vehicle, passengers and luggage', 'Fahrzeug, Fahrgäste und Gepäck'), ['name', 'seats', 'fare.included_passengers', 'fare.per_passenger_minor', 'fare.group_minor', 'fare.included_luggage', 'fare.per_luggage_minor']],
] as const;

const keyOf = (product: string, field: string) => `products.${product}.${field}`;

/** The rows of a group that a class has. Distance steps and other tax rates follow the usual value. */
function rowsOf(fields: readonly string[], rules: SavedRules): string[] {
  const known = [...rules.values.keys()].filter((key) => key.startsWith('products.') && isExplained(key)).toSorted(byInterest);
  const used = new Set(known.map((key) => key.split('.').slice(2).join('.')));
  const last = (field: string) => field.split('.').at(-1);
  return fields.filter((field) => field !== 'name').flatMap((field) => [...used].filter((one) => last(one) === last(field)));
}

/** `edit` is missing for operators who may not change prices. */
export function ClassTable({ rules, edit }: { rules: SavedRules; edit: ((product: string) => void) | undefined }) {
  const { products } = rules.file;
  return (
    <Scrolls label={t('Fares by vehicle type', 'Fahrpreise nach Fahrzeugart')}>
      <table class="classes" style={{ '--products': products.length }}>
        <thead>
          <tr>
            <th scope="col">
              <span class="unseen">{t('Rule', 'Regel')}</span>
            </th>
            {products.map((product) => {
              const name = className(rules, product);
              return (
                <th key={product} scope="col" class="number">
                  {name}
                  {edit && (
                    <button class="quiet more" data-row aria-label={t(`Change ${name}`, `${name} ändern`)} onClick={() => edit(product)}>
                      {t('Change', 'Ändern')}
                    </button>
                  )}
                </th>
              );
            })}
          </tr>
        </thead>
        {GROUPS.map(([title, fields]) => (
          <tbody key={title}>
            <tr class="group">
              <th scope="rowgroup" colSpan={products.length + 1}>
                {title}
              </th>
            </tr>
            {rowsOf(fields, rules).map((field) => (
              <tr key={field}>
                <th scope="row">
                  {plainName(keyOf('any', field))}
                  <small>{plainMeaning(keyOf('any', field))}</small>
                </th>
                {products.map((product) => {
                  const value = valueOf(rules, keyOf(product, field));
                  return (
                    <td key={product} class="number">
                      {value === undefined ? '–' : plainValue(keyOf(product, field), value, rules.currency)}
                    </td>
                  );
                })}
              </tr>
            ))}
          </tbody>
        ))}
      </table>
    </Scrolls>
  );
}

export function ClassForm({ product, ...dialog }: DialogProps & { product: string }) {
  const { rules } = dialog;
  const { currency } = rules;
  const [typed, setTyped] = useState<Record<string, string>>({});
  const [typedSteps, setTypedSteps] = useState<StepRow[]>();
  const newValue = (key: string) => (key in typed ? typedValue(key, typed[key]!, valueOf(rules, key) ?? '', currency) : valueOf(rules, key));
  const changed = Object.keys(typed).filter((key) => newValue(key) !== valueOf(rules, key));
  const values = changed.flatMap((key) => (newValue(key) === undefined ? [] : [{ key, value: newValue(key)! }]));
  const rows = typedSteps ?? stepRows(stepsOf(rules, product), currency);
  const newSteps = stepsIn(rows, currency);
  const steps = newSteps && JSON.stringify(newSteps) !== JSON.stringify(stepsOf(rules, product)) ? [{ product, steps: newSteps }] : [];
  const isComplete = newSteps && values.length === changed.length && values.length + steps.length > 0;
  const name = className(rules, product);
  return (
    <ChangeDialog
      {...dialog}
      title={t(`Change ${name}`, `${name} ändern`)}
      action={t('Save prices', 'Preise speichern')}
      edit={isComplete ? { type: 'set_values', values, steps } : undefined}
      missing={t('Change a value to preview its effect on fares.', 'Ändern Sie einen Wert, um zu sehen, wie er sich auf den Preis von Fahrten auswirkt.')}
      canWait
    >
      {GROUPS.map(([title, fields], at) => (
        <fieldset key={title} class="form-group">
          <legend>{title}</legend>
          <div class="form-grid" data-narrow={at === 0}>
            {fields.map((field) => {
              const key = keyOf(product, field);
              const value = valueOf(rules, key);
              if (value === undefined) return null;
              return (
                <label key={key}>
                  {field === 'name' ? t('Vehicle type name', 'Name der Fahrzeugart') : plainName(key)}
                  <ValueField rule={key} currency={currency} value={value} typed={typed[key]} isChanged={changed.includes(key)} change={(text) => setTyped({ ...typed, [key]: text })} />
                </label>
              );
            })}
          </div>
          {at === 0 && <StepsField rows={rows} change={setTypedSteps} currency={currency} />}
        </fieldset>
      ))}
    </ChangeDialog>
  );
}
