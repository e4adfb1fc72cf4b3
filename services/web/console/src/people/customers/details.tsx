/** Who a customer is, and how they get and pay their invoices. The same dialog adds a customer. */
import { open } from '../../../../shared/src/page/address';
import { post } from '../../../../shared/src/gateway/api';
import { LANGUAGES } from '../../../../shared/src/locale/texts';
import { useServedCity } from '../../city/served';
import { taxIdName, townLine } from '../../locale/country';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, textOf } from '../../parts/ask';
import { Row } from '../../parts/row';
import { Card } from './card';
import { inCity, PERIODS, saveChange, type Customer, type CustomerProps } from './customer';
import { PrintedNameField } from './printed-name';
import { TextField } from './text-field';

const PAYMENT_DAYS = 14;

export function Details(props: CustomerProps) {
  const { customer, city } = props;
  const { address, credit_limit_minor: limit } = customer;
  const dialog = (close: () => void) => (
    <Ask title={t(`Change ${customer.title}`, `${customer.title} ändern`)} action={t('Save', 'Speichern')} submit={(fields) => saveChange(props, detailsIn(fields, city))} close={close}>
      <DetailFields city={city} customer={customer} />
    </Ask>
  );
  return (
    <Card title={t('Address and terms', 'Anschrift und Konditionen')} dialog={dialog}>
      <dl class="facts">
        <Row name={t('Customer number', 'Kundennummer')}>{customer.number}</Row>
        <Row name={t('Address', 'Anschrift')}>
          <span translate={false}>{[address.addition, address.street, townLine(address.post_code, address.town, address.country), address.country].filter(Boolean).join(', ')}</span>
        </Row>
        {customer.vat_id && <Row name={taxIdName()}>{customer.vat_id}</Row>}
        {customer.buyer_reference && <Row name={t('Customer reference', 'Referenz des Kunden')}>{customer.buyer_reference}</Row>}
        <Row name={t('Invoices go to', 'Rechnungen gehen an')}>{customer.invoice_email || <span data-level="1">{t('No e-mail address: send them yourself', 'Keine E-Mail-Adresse: Senden Sie sie selbst')}</span>}</Row>
        <Row name={t('Invoice', 'Rechnung')}>{PERIODS[customer.invoice_period]}</Row>
        <Row name={t('Payment terms (days)', 'Zahlungsziel in Tagen')}>{customer.payment_days}</Row>
        <Row name={t('Credit limit', 'Kreditlimit')}>{typeof limit === 'number' ? inCity(limit, city) : t('None', 'Keines')}</Row>
        <Row name={t('Passenger names', 'Namen der Fahrgäste')}>{customer.shows_passengers ? t('On invoices', 'Auf Rechnungen') : t('Not on invoices', 'Nicht auf Rechnungen')}</Row>
      </dl>
    </Card>
  );
}

export function AddCustomer({ city, close }: { city: City; close: () => void }) {
  const submit = async (fields: FormData) => {
    const added = await post('/v1/operator/customers', { city: city.id, ...detailsIn(fields, city) } as Customer);
    open(`/console/customers/${added.id}`);
    return t(`${added.title} added. You can now book rides on their account.`, `${added.title} ist Kunde. Sie können jetzt Fahrten auf Rechnung bestellen.`);
  };
  return (
    <Ask title={t('Add a customer', 'Kunde hinzufügen')} action={t('Add', 'Hinzufügen')} submit={submit} close={close}>
      <DetailFields city={city} />
    </Ask>
  );
}

function detailsIn(fields: FormData, city: City): Partial<Customer> {
  const text = (name: string) => textOf(fields, name);
  return {
    title: text('title'),
    address: { street: text('street'), addition: text('addition'), post_code: text('post_code'), town: text('town'), country: text('country').toUpperCase() },
    vat_id: text('vat_id'),
    buyer_reference: text('buyer_reference'),
    invoice_email: text('invoice_email'),
    language: text('language'),
    invoice_period: text('invoice_period') as Customer['invoice_period'],
    payment_days: Number(text('payment_days')),
    credit_limit_minor: amountIn(fields, 'credit_limit', city.currency)?.amount_minor ?? null,
    shows_passengers: fields.has('shows_passengers'),
  };
}

function DetailFields({ city, customer }: { city: City; customer?: Customer }) {
  const served = useServedCity(city.id);
  const address = customer?.address;
  const chosen = (isChosen: boolean) => isChosen && { defaultSelected: true };
  return (
    <div class="form-grid">
      <PrintedNameField name="title" label={t('Company', 'Unternehmen')} value={customer?.title} />
      <TextField name="addition" label={t('Department (optional)', 'Abteilung (optional)')} value={address?.addition} />
      <TextField name="street" label={t('Street and number', 'Straße und Hausnummer')} value={address?.street} required />
      <TextField name="post_code" label={t('Post code', 'Postleitzahl')} value={address?.post_code} required />
      <TextField name="town" label={t('Town', 'Ort')} value={address?.town ?? city.name} required />
      <TextField name="country" label={t('Country', 'Land')} value={address?.country ?? served?.country ?? ''} required maxLength={2} pattern="[A-Za-z]{2}" title={t('Enter the two-letter country code, such as US.', 'Geben Sie die zwei Buchstaben des Landes ein, zum Beispiel DE.')} />
      <TextField name="vat_id" label={t(`${taxIdName()} (optional)`, `${taxIdName()} (optional)`)} value={customer?.vat_id} />
      <TextField name="buyer_reference" label={t('Customer reference (optional)', 'Referenz des Kunden (optional)')} value={customer?.buyer_reference} hint={t('Printed on each invoice.', 'Sie steht auf jeder Rechnung, zum Beispiel die Leitweg-ID.')} />
      <TextField name="invoice_email" label={t('E-mail for invoices', 'E-Mail für Rechnungen')} value={customer?.invoice_email} isEmail maxLength={254} hint={t('Without it, no invoice or reminder is sent.', 'Ohne sie wird keine Rechnung und keine Mahnung gesendet.')} />
      <label>
        {t('Invoice language', 'Sprache der Rechnungen')}
        <select name="language">
          <option value="">{t('City default', 'Die der Stadt')}</option>
          {['en', 'de'].map((code) => (
            <option key={code} value={code} lang={code} {...chosen(code === customer?.language)}>
              {LANGUAGES[code]}
            </option>
          ))}
        </select>
      </label>
      <label>
        {t('Invoice', 'Rechnung')}
        <select name="invoice_period">
          {Object.entries(PERIODS).map(([period, name]) => (
            <option key={period} value={period} {...chosen(period === customer?.invoice_period)}>
              {name}
            </option>
          ))}
        </select>
      </label>
      <label>
        {t('Payment terms (days)', 'Zahlungsziel in Tagen')}
        <input name="payment_days" type="number" required min={0} max={365} defaultValue={customer?.payment_days ?? PAYMENT_DAYS} />
      </label>
      <AmountField name="credit_limit" label={t('Credit limit (optional)', 'Kreditlimit (optional)')} currency={city.currency} minor={customer?.credit_limit_minor} hint={t('Covers unpaid and booked rides together.', 'Für unbezahlte und bestellte Fahrten zusammen.')} />
      <div>
        <label class="choice">
          <input name="shows_passengers" type="checkbox" defaultChecked={customer?.shows_passengers ?? false} />
          {t('Show passenger names on invoices', 'Rechnungen nennen die Fahrgäste')}
        </label>
        <small class="hint">{t('For patients, use a custom field with their number instead.', 'Für Patienten nehmen Sie besser ein Feld mit ihrer Nummer.')}</small>
      </div>
    </div>
  );
}
