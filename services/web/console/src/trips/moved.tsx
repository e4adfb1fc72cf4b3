/** A finished ride that was paid in the car: its receipt, and the correction that moves it to an account. */
import { useState } from 'preact/hooks';
import { detailsIn } from '../../../shared/src/billing/billing';
import { BillingFields } from '../../../shared/src/billing/billing-fields';
import { get, post, type Schemas } from '../../../shared/src/gateway/api';
import { money } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { Ask } from '../parts/ask';
import { useLoaded } from '../parts/data/load';
import { Waiting } from '../parts/layout';
import { say } from '../parts/notice';
import { problemText } from '../locale/problems';
import { loadCustomers, orderFormOf } from '../people/customers/customer';
import { isOfHouse, may } from '../people/fleets/me';
import { BillingRows } from './billing';

type Trip = Schemas['OperatorTripView'];

export function Finished({ trip }: { trip: Trip }) {
  const [isAsked, setAsked] = useState(false);
  const isPaidInCar = trip.payment_method === 'CASH' || trip.payment_method === 'TERMINAL';
  const { value: moved, reload } = useLoaded(isPaidInCar && isOfHouse() ? trip.id : undefined, (signal) => get('/v1/operator/trips/{id}/account', { id: trip.id, signal }));
  const openReceipt = () =>
    get('/v1/operator/trips/{id}/receipt', { id: trip.id }).then(
      ({ page }) => void (page && window.open(page, '_blank', 'noopener')),
      (error: unknown) => say(problemText(error)),
    );
  if (moved?.customer) {
    return (
      <>
        <p>{t('Moved to an account. The ride is billed by invoice.', 'Auf Rechnung umgebucht. Die Fahrt wird per Rechnung abgerechnet.')}</p>
        <dl class="facts">
          <BillingRows billing={{ customer: moved.customer, cost_centre: moved.cost_centre, fields: [], voucher: null, desk: null }} />
        </dl>
      </>
    );
  }
  return (
    <div class="actions">
      {!trip.billing && <button onClick={() => void openReceipt()}>{t('Open the receipt', 'Quittung öffnen')}</button>}
      {moved && may('payments:write') && <button onClick={() => setAsked(true)}>{t('Move to an account…', 'Auf Rechnung umbuchen…')}</button>}
      {isAsked && <MoveToAccount trip={trip} changed={reload} close={() => setAsked(false)} />}
    </div>
  );
}

function MoveToAccount({ trip, changed, close }: { trip: Trip; changed: () => void; close: () => void }) {
  const { value, problem, reload } = useLoaded(trip.city, (signal) => loadCustomers(trip.city, signal));
  const [id, setId] = useState('');
  const forms = value?.filter((customer) => !customer.is_blocked).map(orderFormOf).toSorted((a, b) => a.name.localeCompare(b.name));
  const form = forms?.find((one) => one.id === id);
  const charge = money(trip.charge);
  const submit = async (fields: FormData) => {
    await post('/v1/operator/trips/{id}/account', { billing: { customer: id, ...detailsIn(fields, form!) } }, { id: trip.id }).finally(changed);
    return t(`${charge} will be on the next invoice of ${form!.name}.`, `${charge} stehen auf der nächsten Rechnung von ${form!.name}.`);
  };
  return (
    <Ask title={t('Move the ride to an account', 'Fahrt auf Rechnung umbuchen')} action={t('Move', 'Umbuchen')} isReady={!!form} submit={submit} close={close}>
      <p>{t(`Use this only if nothing was paid in the car. The customer owes ${charge}, and the driver does not owe it. This cannot be undone.`, `Nur wenn im Wagen nichts bezahlt wurde. Der Kunde schuldet ${charge}, der Fahrer nicht mehr. Das lässt sich nicht rückgängig machen.`)}</p>
      {!forms && <Waiting problem={problem} reload={reload} lines={1} />}
      {forms && (
        <label>
          {t('Customer', 'Kunde')}
          <select required value={id} onChange={(event) => setId(event.currentTarget.value)}>
            <option value="">{t('Choose…', 'Wählen…')}</option>
            {forms.map((one) => (
              <option key={one.id} value={one.id} translate={false}>
                {one.name}
              </option>
            ))}
          </select>
        </label>
      )}
      {form && <BillingFields key={form.id} form={form} />}
    </Ask>
  );
}
