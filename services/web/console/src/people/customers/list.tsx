/** The customers of the city whose rides are paid by invoice. */
import { useState } from 'preact/hooks';
import { may } from '../fleets/me';
import { isGerman, t } from '../../locale/language';
import type { City, LiveCity } from '../../live/feed';
import { saveAndTell } from '../../parts/data/file';
import { Nothing, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { fits } from '../../trips/list/filter';
import { inCity, loadCustomers, PERIODS, type Customer } from './customer';
import { AddCustomer } from './details';
import { ImportCustomers } from './import';
import './customers.css';

export function CustomersPage({ city: { city } }: { city: LiveCity }) {
  const [dialog, setDialog] = useState<'add' | 'import'>();
  const [text, setText] = useState('');
  const { value: all, problem, reload } = useLoaded(city.id, (signal) => loadCustomers(city.id, signal));
  const shown = all?.filter((customer) => fits(text, `${customer.number} ${customer.title} ${customer.address.town}`));
  const close = () => setDialog(undefined);
  const save = () => saveAndTell('/v1/operator/customers.csv', 'customers.csv', { query: { city: city.id, semicolons: String(isGerman) } });
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Customers', 'Kunden')}</h1>
        <input type="search" data-first aria-label={t('Find a customer', 'Kunde suchen')} placeholder={t('Name or number', 'Name oder Nummer')} value={text} onInput={(event) => setText(event.currentTarget.value)} />
        <span class="actions">
          <button onClick={save}>{t('Export as CSV', 'Als CSV exportieren')}</button>
          {may('payments:write') && (
            <>
              <button onClick={() => setDialog('import')}>{t('Import…', 'Importieren…')}</button>
              <button class="main" onClick={() => setDialog('add')}>
                {t('Add a customer…', 'Kunde hinzufügen…')}
              </button>
            </>
          )}
        </span>
      </div>
      {!shown ? (
        <Waiting problem={problem} reload={reload} lines={6} />
      ) : shown.length > 0 ? (
        <Table customers={shown} city={city} />
      ) : (
        <Nothing title={all?.length ? t('No matching customers', 'Kein Kunde passt') : t('No customers yet', 'Es gibt noch keine Kunden')}>
          <p>{t('A hospital, hotel or company books rides on account and pays for them on one invoice.', 'Ein Krankenhaus, Hotel oder Unternehmen bestellt Fahrten auf Rechnung und bezahlt alle zusammen.')}</p>
        </Nothing>
      )}
      {dialog === 'add' && <AddCustomer city={city} close={close} />}
      {dialog === 'import' && <ImportCustomers city={city} changed={reload} close={close} />}
    </main>
  );
}

function Table({ customers, city }: { customers: readonly Customer[]; city: City }) {
  return (
    <div class="scrolls card">
      <table class="trips">
        <thead>
          <tr>
            <th>{t('Customer', 'Kunde')}</th>
            <th>{t('Number', 'Nummer')}</th>
            <th class="spare">{t('Town', 'Ort')}</th>
            <th class="spare">{t('Invoice', 'Rechnung')}</th>
            <th class="spare number">{t('Credit limit', 'Kreditlimit')}</th>
          </tr>
        </thead>
        <tbody>
          {customers.map(({ id, title, number, address, invoice_period: period, credit_limit_minor: limit, is_blocked: isBlocked }) => (
            <tr key={id}>
              <td class="wraps">
                <a class="opens" translate={false} href={`/console/customers/${id}`}>
                  {title}
                </a>
                {isBlocked && <span class="badge bad">{t('Blocked', 'Gesperrt')}</span>}
              </td>
              <td>{number}</td>
              <td class="spare" translate={false}>
                {address.town}
              </td>
              <td class="spare">{PERIODS[period]}</td>
              <td class="spare number">{typeof limit === 'number' ? inCity(limit, city) : '–'}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
