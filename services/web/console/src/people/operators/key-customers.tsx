/** The choice of the customers on whose account an API key may order. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../../locale/language';
import type { Loaded } from '../../parts/data/load';
import { Waiting } from '../../parts/layout';
import type { Customer } from '../customers/customer';

/** A longer list gets a search field. */
const SHORT_LIST = 8;

export const chosenCustomers = (fields: FormData) => fields.getAll('customer').map(String);

export function KeyCustomers({ customers, chosen }: { customers: Loaded<Customer[]>; chosen: readonly string[] }): JSX.Element {
  const [wanted, setWanted] = useState('');
  const all = customers.value;
  if (!all) return <Waiting problem={customers.problem} reload={customers.reload} lines={1} />;
  return (
    <fieldset class="key-customers">
      <legend>{t('Customers that it may bill', 'Kunden, für die er auf Rechnung bestellen darf')}</legend>
      {all.length > SHORT_LIST && <input type="search" aria-label={t('Find a customer', 'Kunden suchen')} onInput={(event) => setWanted(event.currentTarget.value.toLowerCase())} />}
      <div>
        {/* A customer that the search hides stays in the form. */}
        {all.map(({ id, title, number }) => (
          <label key={id} class="choice" hidden={!`${title} ${number}`.toLowerCase().includes(wanted)}>
            <input type="checkbox" name="customer" value={id} defaultChecked={chosen.includes(id)} />{' '}
            <span translate={false}>
              {title} ({number})
            </span>
          </label>
        ))}
      </div>
      <small class="hint">{t('Without a customer, its rides are paid in the car.', 'Ohne Kunden werden seine Fahrten im Wagen bezahlt.')}</small>
    </fieldset>
  );
}
