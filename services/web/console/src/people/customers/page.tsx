/** One customer: what they owe, their invoices and terms, and who may order. */
import { useState } from 'preact/hooks';
import { get } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { may } from '../fleets/me';
import { InvoiceState } from '../../money/invoices/state';
import { t } from '../../locale/language';
import type { PageProps } from '../../pages';
import { Ask } from '../../parts/ask';
import { Totals, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { Card } from './card';
import { asCustomer, inCity, saveChange, type CustomerProps } from './customer';
import { Desks } from './desks';
import { Details } from './details';
import { IssueInvoice } from './issue';
import { Members } from './members';
import { Prices } from './prices';
import { CostCentres, Fields } from './ride-details';
import { OrderRules } from './rules';
import { Vouchers } from './vouchers';
import './customers.css';

/** The page of invoices has the others. */
const INVOICES_SHOWN = 5;

export function CustomerPage({ id, city: { city } }: PageProps) {
  const { value, problem, reload } = useLoaded(id, (signal) => get('/v1/operator/customers/{id}', { id, signal }));
  const props = value?.city === city.id ? { customer: asCustomer(value), city, changed: reload } : undefined;
  return (
    <main class="page" aria-busy={!value && !problem}>
      <div class="page-head">
        <a class="back" href="/console/customers">
          {t('All customers', 'Alle Kunden')}
        </a>
        <h1 translate={!value}>{value?.title ?? t('Customer', 'Kunde')}</h1>
        {value?.is_blocked && <span class="badge bad">{t('Blocked', 'Gesperrt')}</span>}
        {props && may('payments:write') && <Block {...props} />}
      </div>
      {!value && <Waiting problem={problem} reload={reload} lines={8} />}
      {/* Amounts are in the currency of the customer's city. */}
      {value && !props && <a href={`/console/customers/${id}?city=${value.city}`}>{t('Open this customer in their own city', 'Diesen Kunden in seiner Stadt öffnen')}</a>}
      {props && <Parts {...props} />}
    </main>
  );
}

function Parts(props: CustomerProps) {
  return (
    <>
      <Balance {...props} />
      <div class="columns even">
        <div class="stack">
          <Details {...props} />
          <CostCentres {...props} />
          <Fields {...props} />
          <OrderRules {...props} />
          <Prices {...props} />
        </div>
        <div class="stack">
          <Invoices {...props} />
          {may('payments:write') && <Members {...props} />}
          <Desks {...props} />
          {may('payments:write') && <Vouchers {...props} />}
        </div>
      </div>
    </>
  );
}

function Balance({ customer: { id, credit_limit_minor: limit }, city }: CustomerProps) {
  const { value, problem } = useLoaded(id, (signal) => get('/v1/operator/customers/{id}/balance', { id, signal }));
  const shown = (key: 'invoiced' | 'uninvoiced' | 'ordered') => (value ? money(value[key]) : problem && '–');
  const sums = [
    [t('Open invoices', 'Offene Rechnungen'), shown('invoiced')],
    [t('Not yet invoiced', 'Gefahren, noch nicht berechnet'), shown('uninvoiced')],
    [t('Booked', 'Bestellt'), shown('ordered')],
  ] as const;
  if (typeof limit !== 'number') return <Totals of={sums} />;
  const left = value ? inCity(limit - (value.total?.amount_minor ?? 0), city) : problem && '–';
  return <Totals of={[...sums, [t('Available credit', 'Freier Kredit'), left, t(`of ${inCity(limit, city)}`, `von ${inCity(limit, city)}`)]]} />;
}

function Invoices(props: CustomerProps) {
  const { id } = props.customer;
  const { value, problem, reload } = useLoaded(id, (signal) => get('/v1/operator/invoices', { query: { customer: id }, signal }));
  const all = `/console/invoices?customer=${id}`;
  const dialog = (close: () => void) => <IssueInvoice {...props} close={close} />;
  return (
    <Card title={t('Invoices', 'Rechnungen')} action={t('Issue now…', 'Jetzt ausstellen…')} dialog={dialog}>
      {!value && <Waiting problem={problem} reload={reload} lines={2} />}
      {value?.invoices.length === 0 && <p class="hint">{t('Invoices are issued automatically at the end of each period with rides.', 'Rechnungen werden am Ende jedes Zeitraums mit Fahrten automatisch ausgestellt.')}</p>}
      <ul class="things">
        {value?.invoices.slice(0, INVOICES_SHOWN).map((invoice) => (
          <li key={invoice.id}>
            <a href={`${all}&invoice=${invoice.id}`}>{invoice.number}</a>
            <InvoiceState invoice={invoice} />
            <b class="number at-end">{money(invoice.total)}</b>
          </li>
        ))}
        {value && value.invoices.length > INVOICES_SHOWN && (
          <li>
            <a href={all}>{t('All invoices', 'Alle Rechnungen')}</a>
          </li>
        )}
      </ul>
    </Card>
  );
}

function Block(props: CustomerProps) {
  const [isAsked, setAsked] = useState(false);
  const { title, is_blocked: isBlocked } = props.customer;
  const action = isBlocked ? t('Unblock bookings', 'Bestellungen wieder erlauben') : t('Block bookings', 'Bestellungen sperren');
  return (
    <span class="actions">
      <button onClick={() => setAsked(true)}>{action}…</button>
      {isAsked && (
        <Ask title={title} action={action} submit={() => saveChange(props, { is_blocked: !isBlocked })} close={() => setAsked(false)}>
          <p>{t('New bookings on a blocked account are rejected. Existing bookings are still carried out and invoiced.', 'Solange ein Kunde gesperrt ist, werden neue Bestellungen auf seine Rechnung abgelehnt. Schon bestellte Fahrten werden gefahren und berechnet.')}</p>
        </Ask>
      )}
    </span>
  );
}
