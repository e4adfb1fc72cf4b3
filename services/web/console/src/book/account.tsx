/** Puts a booking on the account of a customer, or pays it with a voucher. The form has this only in a city with customers. */
import { useState } from 'preact/hooks';
import { detailsIn, type BillingDetails, type OrderForm, type Payer } from '../../../shared/src/billing/billing';
import { BillingFields } from '../../../shared/src/billing/billing-fields';
import { loadCustomers, orderFormOf } from '../people/customers/customer';
import { isOfHouse } from '../people/fleets/me';
import { t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import type { Caller } from './places';

/** The choice of a voucher. Other choices are the id of a customer, or empty. */
const VOUCHER = 'voucher';

export type Account = ReturnType<typeof useAccount>;

/** `first` is the payer of the cab before, or of the edited booking. Without one, a member's only account pays. */
export function useAccount(city: string, first: string | undefined, caller: Caller | undefined) {
  const loaded = useLoaded(isOfHouse() ? city : undefined, (signal) => loadCustomers(city, signal));
  const [chosen, choose] = useState(first);
  const own = caller?.customers.filter((one) => one.city === city && !loaded.value?.find(({ id }) => id === one.id)?.is_blocked) ?? [];
  const choice = chosen ?? (own.length === 1 && !loaded.problem ? own[0]!.id : '');
  const [code, setCode] = useState('');
  const forms = (loaded.value ?? []).filter((customer) => !customer.is_blocked || customer.id === choice).map(orderFormOf);
  const form = forms.find(({ id }) => id === choice);
  const payer: Payer | undefined = form ? { customer: form.id } : choice === VOUCHER && code ? { voucher: code } : undefined;
  return {
    forms,
    form,
    choice,
    choose,
    setCode,
    /** Whether the price can be asked for. Without the payer it would be that of a private ride. */
    isKnown: !choice || !!payer,
    quoteFields: payer && { billing: payer },
    orderFields: (data: FormData) => payer && { billing: { ...payer, ...(form && detailsIn(data, form)) } },
  };
}

export function AccountFields({ account: { forms, form, choice, choose, setCode }, caller, before }: { account: Account; caller: Caller | undefined; before?: BillingDetails | undefined }) {
  if (forms.length === 0) return null;
  const own = forms.filter(({ id }) => caller?.customers.some((customer) => customer.id === id));
  const option = ({ id, name }: OrderForm) => (
    <option key={id} value={id} translate={false}>
      {name}
    </option>
  );
  return (
    <div class="pair">
      <label>
        {t('Bill to account', 'Auf Rechnung von')}
        <select
          value={choice}
          onChange={(event) => {
            choose(event.currentTarget.value);
            setCode('');
          }}
        >
          <option value="">{t('No account', 'Nicht auf Rechnung')}</option>
          {[...own, ...forms.filter((one) => !own.includes(one)).toSorted((a, b) => a.name.localeCompare(b.name))].map(option)}
          <option value={VOUCHER}>{t('Voucher', 'Gutschein')}</option>
        </select>
        {!choice && own.length > 0 && <small class="hint">{t(`The caller is a member of ${namesOf(own)}.`, `Der Anrufer ist Mitglied von ${namesOf(own)}.`)}</small>}
      </label>
      {form && <BillingFields key={form.id} form={form} before={before} />}
      {choice === VOUCHER && (
        <label>
          {t('Voucher code', 'Gutscheincode')}
          <input required maxLength={40} autocomplete="off" spellcheck={false} onChange={(event) => setCode(event.currentTarget.value.trim())} />
        </label>
      )}
    </div>
  );
}

const namesOf = (forms: readonly OrderForm[]) => forms.map(({ name }) => name).join(', ');
