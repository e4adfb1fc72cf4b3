/** The invoices and credit notes of the city with what is open, and the transfers that the bank has reported. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { get } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { may } from '../../people/fleets/me';
import { t } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { dayAt, dayText } from '../../parts/data/day';
import { addressWith, Nothing, Split, Switch, Totals } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { ListEnd, usePaged } from '../../parts/paged';
import { total } from '../../parts/data/total';
import { Transfers } from './bank';
import { ImportStatements } from './import-statements';
import { InvoiceParts } from './invoice';
import { loadOpenInvoices } from './open-items';
import { InvoiceState, type Invoice } from './state';
import './invoices.css';

const VIEWS = [
  ['', t('All', 'Alle')],
  ['open', t('Open', 'Offen')],
  ['overdue', t('Overdue', 'Überfällig')],
  ['paid', t('Settled', 'Ausgeglichen')],
  ['bank', t('Transfers', 'Überweisungen')],
] as const;

const invoicesText = (count: number) => (count === 1 ? t('1 invoice', '1 Rechnung') : t(`${count} invoices`, `${count} Rechnungen`));

export function InvoicesPage({ city: live }: { city: LiveCity }) {
  const { city } = live;
  const [isImporting, setImporting] = useState(false);
  /** Counts what the operator has changed, so that all parts load again. */
  const [changes, setChanges] = useState(0);
  const changed = () => setChanges((count) => count + 1);
  const view = VIEWS.find(([key]) => key === query.value.get('show'))?.[0] ?? '';
  const customer = query.value.get('customer') ?? undefined;
  const open = useLoaded(`${city.id} ${customer} ${changes}`, (signal) => loadOpenInvoices({ city: city.id, customer }, signal));
  const unmatched = useLoaded(String(changes), (signal) => get('/v1/operator/bank-entries', { query: { unmatched: 'true' }, signal }));
  const sumOf = (name: string, some: readonly Invoice[] | undefined) => [name, some ? total(some.map((one) => one.open), city.currency) : open.problem && '–', some && invoicesText(some.length)] as const;
  const options = VIEWS.map(([key, text]) => [key, text, (key === 'bank' && unmatched.value?.entries.length) || undefined] as const);
  return (
    <main class="page">
      <div class="page-head">
        {customer && (
          <a class="back" href={`/console/customers/${customer}`}>
            {t('Back to the customer', 'Zum Kunden')}
          </a>
        )}
        <h1>{customer ? t('Customer’s invoices', 'Rechnungen eines Kunden') : t('Invoices', 'Rechnungen')}</h1>
        <Switch name={t('Filter invoices', 'Rechnungen filtern')} options={options} value={view} choose={(key) => setQuery({ show: key, invoice: undefined })} />
        {may('payments:write') && (
          <span class="actions">
            <button class="main" onClick={() => setImporting(true)}>
              {t('Import a bank statement…', 'Kontoauszug importieren…')}
            </button>
          </span>
        )}
      </div>
      <Totals of={[sumOf(t('Open', 'Offen'), open.value), sumOf(t('Overdue', 'Überfällig'), open.value?.filter((one) => one.overdue))]} />
      {view === 'bank' ? <Transfers city={city} changes={changes} changed={changed} /> : <Invoices live={live} customer={customer} state={view} changes={changes} changed={changed} />}
      {isImporting && <ImportStatements currency={city.currency} changed={changed} close={() => setImporting(false)} />}
    </main>
  );
}

interface Props {
  live: LiveCity;
  customer: string | undefined;
  state: string;
  changes: number;
  changed: () => void;
}

function Invoices({ live, customer, state, changes, changed }: Props) {
  const { city } = live;
  const list = usePaged(`${city.id} ${customer} ${state} ${changes}`, async (page_token, signal) => {
    const page = await get('/v1/operator/invoices', { query: { city: city.id, customer, state, page_token }, signal });
    return { items: page.invoices, next: page.next_page_token };
  });
  const chosen = query.value.get('invoice');
  return (
    <Split name={t('Invoice', 'Rechnung')} chosen={chosen} details={chosen && <InvoiceParts id={chosen} live={live} changed={changed} />} close={() => setQuery({ invoice: undefined })}>
      {list.items?.length === 0 && (
        <Nothing title={state ? t('No matching invoices', 'Keine Rechnung passt') : t('No invoices yet', 'Es gibt noch keine Rechnungen')}>
          <p>{t('Customers get an invoice for their rides at the end of each period.', 'Kunden bekommen am Ende jedes Zeitraums eine Rechnung über ihre Fahrten.')}</p>
        </Nothing>
      )}
      {!!list.items?.length && <Table invoices={list.items} chosen={chosen} zone={city.time_zone} />}
      <ListEnd list={list} />
    </Split>
  );
}

function Table({ invoices, chosen, zone }: { invoices: readonly Invoice[]; chosen: string | null; zone: string }) {
  return (
    <div class="scrolls card">
      <table class="trips">
        <thead>
          <tr>
            <th>{t('Number', 'Nummer')}</th>
            <th>{t('Customer', 'Kunde')}</th>
            <th class="spare">{t('Issued', 'Ausgestellt')}</th>
            <th class="spare">{t('Due', 'Fällig')}</th>
            <th>{t('Status', 'Status')}</th>
            <th class="number">{t('Total', 'Summe')}</th>
            <th class="spare number">{t('Open', 'Offen')}</th>
          </tr>
        </thead>
        <tbody>
          {invoices.map((invoice) => (
            <tr key={invoice.id} aria-current={invoice.id === chosen}>
              <td>
                <a class="opens" href={addressWith('invoice', invoice.id)}>
                  {invoice.number}
                </a>
              </td>
              <td class="invoice-customer" translate={false}>
                {invoice.customer_name}
              </td>
              <td class="spare">{invoice.issued_at && dayText(dayAt(invoice.issued_at, zone))}</td>
              <td class="spare">{invoice.due_on && dayText(invoice.due_on)}</td>
              <td>
                <InvoiceState invoice={invoice} />
              </td>
              <td class="number">{money(invoice.total)}</td>
              <td class="spare number">{!!invoice.open?.amount_minor && money(invoice.open)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
