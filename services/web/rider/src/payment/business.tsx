/** The choice between a private ride and one on the account of a customer. Riders who are no member of one see only their voucher. */
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { detailsIn } from '../../../shared/src/billing/billing';
import { BillingFields } from '../../../shared/src/billing/billing-fields';
import type { City } from '../../../shared/src/gateway/cities';
import { persistently } from '../../../shared/src/gateway/persistent';
import { texts } from '../../../shared/src/locale/texts';
import { Dialog } from '../parts/dialog';
import { change, plan } from '../order/plan';
import './business-problems';

type Customer = Schemas['OrderFormView'];

const t = texts(
  { kind: 'Who pays', own: 'Personal', business: 'Business', title: 'Business ride', customer: 'Company', use: 'Ride on this account', pays: (name: string) => `${name} pays` },
  { kind: 'Wer bezahlt', own: 'Privat', business: 'Geschäftlich', title: 'Geschäftliche Fahrt', customer: 'Unternehmen', use: 'Auf diese Rechnung fahren', pays: (name) => `${name} bezahlt` },
);

export function Business({ city }: { city: City }) {
  const [all, setAll] = useState<readonly Customer[]>([]);
  const [isAsked, setAsked] = useState(false);
  useEffect(() => void persistently(() => get('/v1/customers')).then((found) => setAll(found.customers), () => undefined), []);
  const customers = all.filter((customer) => customer.city === city.id);
  const { business } = plan.value;
  const chosen = customers.find(({ id }) => business && 'customer' in business.payer && business.payer.customer === id);
  const begin = () => {
    const [first] = customers;
    const hasQuestions = customers.length > 1 || first!.cost_centres.length > 1 || first!.fields.length > 0;
    if (hasQuestions) setAsked(true);
    else change({ business: { name: first!.name, payer: { customer: first!.id } } });
  };
  const facts = business && [t().pays(chosen?.name ?? business.name), business.details?.cost_centre, ...(business.details?.fields.map(({ value }) => value) ?? [])];
  return (
    <>
      {facts && <p class="chosen-options">{facts.filter(Boolean).join(' · ')}</p>}
      {customers.length > 0 && (
        <div class="choices" role="group" aria-label={t().kind}>
          <button aria-pressed={!business} onClick={() => change({ business: undefined })}>
            {t().own}
          </button>
          <button aria-pressed={!!chosen} onClick={begin}>
            {t().business}
          </button>
        </div>
      )}
      {isAsked && <BusinessDialog customers={customers} chosen={chosen} close={() => setAsked(false)} />}
    </>
  );
}

function BusinessDialog({ customers, chosen, close }: { customers: readonly Customer[]; chosen: Customer | undefined; close: () => void }) {
  const [customer, setCustomer] = useState(chosen ?? customers[0]!);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    change({ business: { name: customer.name, payer: { customer: customer.id }, details: detailsIn(new FormData(event.currentTarget as HTMLFormElement), customer) } });
    close();
  };
  return (
    <Dialog title={customers.length > 1 ? t().title : customer.name} close={close}>
      <form onSubmit={submit}>
        {customers.length > 1 && (
          <label>
            {t().customer}
            <select value={customer.id} onChange={(event) => setCustomer(customers[event.currentTarget.selectedIndex]!)}>
              {customers.map(({ id, name }) => (
                <option key={id} value={id} translate={false}>
                  {name}
                </option>
              ))}
            </select>
          </label>
        )}
        <BillingFields key={customer.id} form={customer} before={customer === chosen ? plan.value.business?.details : undefined} />
        <button class="main">{t().use}</button>
      </form>
    </Dialog>
  );
}
