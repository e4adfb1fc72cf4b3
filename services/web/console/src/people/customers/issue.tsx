/** The preview of an invoice, and the button that issues it. */
import { get, post, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { open } from '../../../../shared/src/page/address';
import { taxName } from '../../locale/country';
import { t } from '../../locale/language';
import { Ask } from '../../parts/ask';
import { dayText } from '../../parts/data/day';
import { useLoaded } from '../../parts/data/load';
import { Waiting } from '../../parts/layout';
import { Row } from '../../parts/row';
import type { CustomerProps } from './customer';

const RIDES_SHOWN = 5;

export function IssueInvoice({ customer: { id, title }, city, close }: CustomerProps & { close: () => void }) {
  const { value, problem, reload } = useLoaded(id, (signal) => get('/v1/operator/customers/{id}/invoice-preview', { id, signal }));
  const issue = async () => {
    const invoice = await post('/v1/operator/customers/{id}/invoices', undefined, { id });
    open(`/console/invoices?customer=${id}&invoice=${invoice.id}`);
    return t(`${invoice.number} is issued: ${money(invoice.total)}.`, `${invoice.number} ist ausgestellt: ${money(invoice.total)}.`);
  };
  return (
    <Ask title={t(`Issue an invoice to ${title}`, `Rechnung an ${title} ausstellen`)} action={t('Issue the invoice', 'Rechnung ausstellen')} isReady={!!value?.is_company_complete} submit={issue} close={close}>
      {value ? <Preview invoice={value} zone={city.time_zone} /> : <Waiting problem={problem} reload={reload} lines={5} />}
    </Ask>
  );
}

function Preview({ invoice, zone }: { invoice: Schemas['InvoicePreview']; zone: string }) {
  const { rides } = invoice;
  const lacks = [
    !invoice.is_company_complete && t('An invoice needs the name and address of your company.', 'Eine Rechnung braucht Namen und Anschrift Ihres Unternehmens.'),
    !invoice.has_tax_id && t('The invoice has no tax id.', 'Auf der Rechnung steht keine Steuernummer.'),
    !invoice.has_bank_account && t('The invoice has no bank details.', 'Auf der Rechnung steht keine Bankverbindung.'),
  ].filter(Boolean);
  return (
    <>
      {lacks.length > 0 && (
        <p role={invoice.is_company_complete ? undefined : 'alert'}>
          {lacks.join(' ')} <a href="/console/city/company">{t('Enter the company’s details', 'Unternehmensdaten eintragen')}</a>
        </p>
      )}
      <dl class="facts">
        {invoice.is_company_complete && (
          <Row name={t('From', 'Von')}>
            <Address lines={invoice.seller} />
          </Row>
        )}
        <Row name={t('To', 'An')}>
          <Address lines={invoice.buyer} />
        </Row>
        <Row name={t('Rides', 'Fahrten')}>{rides.length}</Row>
        <Row name={t('Total', 'Gesamtbetrag')}>
          <b>{money(invoice.total)}</b>
          <small>{t(`${taxName()} included: ${money(invoice.tax)}`, `Darin ${taxName()}: ${money(invoice.tax)}`)}</small>
        </Row>
        <Row name={t('Due', 'Fällig')}>{dayText(invoice.due_on)}</Row>
      </dl>
      <ul class="things">
        {rides.slice(0, RIDES_SHOWN).map((ride) => (
          <li key={ride.trip}>
            <span translate={false}>{[ride.at && clockTime(ride.at, zone, 'day'), [ride.pickup, ride.dropoff].filter(Boolean).join(' → ')].filter(Boolean).join(' · ')}</span>
            <b class="number at-end">{money(ride.amount)}</b>
          </li>
        ))}
        {rides.length > RIDES_SHOWN && <li>{t(`and ${rides.length - RIDES_SHOWN} more`, `und ${rides.length - RIDES_SHOWN} weitere`)}</li>}
      </ul>
      <p class="hint">{t('An issued invoice cannot be changed, only corrected by another document.', 'Eine ausgestellte Rechnung kann nur durch einen weiteren Beleg korrigiert werden.')}</p>
    </>
  );
}

function Address({ lines }: { lines: readonly string[] }) {
  return lines.map((line) => (
    <div key={line} translate={false}>
      <bdi>{line}</bdi>
    </div>
  ));
}
