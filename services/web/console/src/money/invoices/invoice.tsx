/** One invoice or credit note: its files, its rides, and what was paid and credited. */
import { useState } from 'preact/hooks';
import { get, post, type Schemas } from '../../../../shared/src/gateway/api';
import { inCell } from '../../../../shared/src/gateway/cell';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { may } from '../../people/fleets/me';
import { t } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { Ask } from '../../parts/ask';
import { dayAt, dayText } from '../../parts/data/day';
import { saveAndTell } from '../../parts/data/file';
import { addressWith, Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { Row } from '../../parts/row';
import { Correction, CorrectionLinks } from './correction';
import { creditableMinor, CreditNote, WriteOff } from './credit-note';
import { RecordPayment } from './payment';
import { InvoiceState } from './state';

type Invoice = Schemas['InvoiceView'];

const FILES = [
  ['pdf', 'PDF'],
  ['xml', t('E-invoice', 'E-Rechnung')],
  ['csv', 'CSV'],
] as const;
/** More rides are shown on request. */
const RIDES_SHOWN = 10;

export function InvoiceParts({ id, live, changed }: { id: string; live: LiveCity; changed: () => void }) {
  const zone = live.city.time_zone;
  const { value: invoice, problem, reload } = useLoaded(id, (signal) => get('/v1/operator/invoices/{id}', { id, signal }));
  if (!invoice) {
    return (
      <Part title={t('Invoice', 'Rechnung')}>
        <Waiting problem={problem} reload={reload} />
      </Part>
    );
  }
  const loadAll = () => {
    reload();
    changed();
  };
  return (
    <>
      <Part title={invoice.number}>
        <Facts invoice={invoice} zone={zone} />
        {may('payments:write') && (
          <p class="actions">
            <a class="button" href={inCell(invoice.url)} target="_blank" rel="noopener noreferrer">
              {t('View customer', 'Seite des Kunden')}
            </a>
            {FILES.map(([format, name]) => (
              <button key={format} onClick={() => saveAndTell('/v1/operator/invoices/{id}/file', `${invoice.number}.${format}`, { id, query: { format } })}>
                {name}
              </button>
            ))}
          </p>
        )}
        {may('payments:write') && <Actions invoice={invoice} live={live} changed={loadAll} />}
      </Part>
      <Movements invoice={invoice} zone={zone} />
      <Rides rides={invoice.rides} zone={zone} />
    </>
  );
}

function Facts({ invoice, zone }: { invoice: Invoice; zone: string }) {
  return (
    <dl class="facts">
      <Row name={t('Customer', 'Kunde')}>
        <a translate={false} href={`/console/customers/${invoice.customer}`}>
          {invoice.customer_name}
        </a>
      </Row>
      <Row name={t('Status', 'Status')}>
        <InvoiceState invoice={invoice} />
      </Row>
      {invoice.issued_at && <Row name={t('Issued', 'Ausgestellt')}>{dayText(dayAt(invoice.issued_at, zone))}</Row>}
      {invoice.due_on && <Row name={t('Due', 'Fällig')}>{dayText(invoice.due_on)}</Row>}
      <Row name={t('Total', 'Summe')}>
        {money(invoice.total)}
        <small>{t(`including ${money(invoice.tax)} tax`, `inklusive ${money(invoice.tax)} Steuer`)}</small>
      </Row>
      {invoice.corrects ? (
        <Row name={t('Reason', 'Grund')}>
          <a href={addressWith('invoice', invoice.corrects)} title={t('View invoice', 'Rechnung dazu öffnen')}>
            {invoice.reason}
          </a>
        </Row>
      ) : (
        <Row name={t('Open', 'Offen')}>
          <b>{money(invoice.open)}</b>
        </Row>
      )}
      <CorrectionLinks invoice={invoice} />
    </dl>
  );
}

function Actions({ invoice, live, changed }: { invoice: Invoice; live: LiveCity; changed: () => void }) {
  const zone = live.city.time_zone;
  const [dialog, setDialog] = useState<'pay' | 'back' | 'credit' | 'rest' | 'send'>();
  const close = () => setDialog(undefined);
  const isInvoice = invoice.kind === 'INVOICE';
  const paidMinor = invoice.payments.reduce((sum, payment) => sum + (payment.amount?.amount_minor ?? 0), 0);
  const send = async () => {
    await post('/v1/operator/invoices/{id}/send', undefined, { id: invoice.id });
    return t(`${invoice.number} is being sent.`, `${invoice.number} wird gesendet.`);
  };
  return (
    <div class="actions invoice-actions">
      {(invoice.open?.amount_minor ?? 0) > 0 && (
        <button class="main" onClick={() => setDialog('pay')}>
          {t('Record a payment…', 'Zahlung erfassen…')}
        </button>
      )}
      {isInvoice && invoice.rides.some((ride) => creditableMinor(ride) > 0) && <button onClick={() => setDialog('credit')}>{t('Credit note…', 'Gutschrift…')}</button>}
      {paidMinor > 0 && (invoice.open?.amount_minor ?? 0) > 0 && <button onClick={() => setDialog('rest')}>{t('Write off the balance…', 'Rest ausbuchen…')}</button>}
      {paidMinor > 0 && <button onClick={() => setDialog('back')}>{t('Record a repayment…', 'Rückzahlung erfassen…')}</button>}
      <Correction invoice={invoice} changed={changed} />
      <button onClick={() => setDialog('send')}>{t('Send again…', 'Noch einmal senden…')}</button>
      {(dialog === 'pay' || dialog === 'back') && <RecordPayment invoice={invoice} isBack={dialog === 'back'} today={dayAt(live.now(), zone)} changed={changed} close={close} />}
      {dialog === 'rest' && <WriteOff invoice={invoice} changed={changed} close={close} />}
      {dialog === 'credit' && <CreditNote invoice={invoice} zone={zone} changed={changed} close={close} />}
      {dialog === 'send' && (
        <Ask title={t(`Send ${invoice.number} again`, `${invoice.number} noch einmal senden`)} action={t('Send', 'Senden')} submit={send} close={close}>
          <p>{t('The e-mail goes to the customer’s current address.', 'Die E-Mail geht an die Adresse, die der Kunde heute hat.')}</p>
        </Ask>
      )}
    </div>
  );
}

function Movements({ invoice: { payments, credit_notes: notes }, zone }: { invoice: Invoice; zone: string }) {
  if (payments.length + notes.length === 0) return null;
  const day = (at: string | null) => at && dayText(dayAt(at, zone));
  const kindOf = ({ method, amount }: Invoice['payments'][number]) => {
    const isNegative = (amount?.amount_minor ?? 0) < 0;
    if (method === 'CARD') return isNegative ? t('Charged back', 'Zurückgebucht') : t('Paid by card', 'Mit Karte bezahlt');
    return isNegative ? t('Repaid', 'Zurückgezahlt') : t('Paid by transfer', 'Überwiesen');
  };
  return (
    <Part title={t('Payments and credit notes', 'Zahlungen und Gutschriften')}>
      <ul class="invoice-lines">
        {notes.map((note) => (
          <li key={note.id}>
            <a href={addressWith('invoice', note.id)}>{t(`Credit note ${note.number}`, `Gutschrift ${note.number}`)}</a>
            <b class="number">{money(note.total)}</b>
            <small>{[day(note.issued_at), note.reason].filter(Boolean).join(' · ')}</small>
          </li>
        ))}
        {payments.map((payment) => (
          <li key={`${payment.created_at} ${payment.bank_entry}`}>
            <span>{kindOf(payment)}</span>
            <b class="number">{money(payment.amount)}</b>
            <small>{[dayText(payment.pay_date), payment.note].filter(Boolean).join(' · ')}</small>
          </li>
        ))}
      </ul>
    </Part>
  );
}

function Rides({ rides, zone }: { rides: Invoice['rides']; zone: string }) {
  const [showsAll, setShowsAll] = useState(false);
  return (
    <Part title={rides.length === 1 ? t('1 ride', '1 Fahrt') : t(`${rides.length} rides`, `${rides.length} Fahrten`)}>
      <ul class="invoice-lines">
        {(showsAll ? rides : rides.slice(0, RIDES_SHOWN)).map((ride) => (
          <li key={ride.trip}>
            <a href={`/console/trips/${ride.trip}`}>{ride.at ? clockTime(ride.at, zone, 'day') : t('Trip', 'Fahrt')}</a>
            <b class="number">{money(ride.amount)}</b>
            <small>
              {[ride.cost_centre, [ride.pickup, ride.dropoff].filter(Boolean).join(' → '), !!ride.credited?.amount_minor && t(`${money(ride.credited)} credited`, `${money(ride.credited)} gutgeschrieben`)].filter(Boolean).join(' · ')}
            </small>
          </li>
        ))}
      </ul>
      {!showsAll && rides.length > RIDES_SHOWN && <button onClick={() => setShowsAll(true)}>{t('Show all rides', 'Alle Fahrten zeigen')}</button>}
    </Part>
  );
}
