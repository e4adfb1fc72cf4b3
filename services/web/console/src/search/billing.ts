/** Finds customers by their name or number, and invoices by their number. */
import { get } from '../../../shared/src/gateway/api';
import { money } from '../../../shared/src/locale/format';
import { open } from '../../../shared/src/page/address';
import { t } from '../locale/language';
import { loadCustomers } from '../people/customers/customer';
import { isOfHouse, may } from '../people/fleets/me';
import type { Group } from './choice';
import { fit, isSearchable } from './text';
import { useTyped } from './typed';

const SHOWN_MAX = 5;
/** The whole number of an invoice, or its counter with the zeros. */
const INVOICE = /^[a-z][\w-]*inv-[\d-]*$|^(\d{4}-)?0\d{5}$/i;

export function useBillingGroups(text: string, city: string): Group[] {
  const isAllowed = isOfHouse() && may('payments:read') && isSearchable(text);
  // The list is loaded once while the search is open.
  const all = useTyped(isAllowed ? city : undefined, (signal) => loadCustomers(city, signal), 0);
  const found = useTyped(isAllowed && INVOICE.test(text) ? `${city} ${text}` : undefined, (signal) => get('/v1/operator/invoices', { query: { city, number: text }, signal }));
  const customers = (all.value ?? []).filter(({ title, number }) => fit(text, title) > 1 || String(number) === text).slice(0, SHOWN_MAX);
  return [
    {
      title: t('Invoices', 'Rechnungen'),
      isBusy: found.isBusy,
      choices: (found.value?.invoices ?? []).slice(0, SHOWN_MAX).map(({ id, number, customer_name: name, total }) => ({ key: id, icon: 'papers', title: number, detail: name, aside: money(total), does: () => open(`/console/invoices?invoice=${id}`) })),
    },
    {
      title: t('Customers', 'Kunden'),
      choices: customers.map(({ id, title, number }) => ({ key: `customer ${id}`, icon: 'customers', title, detail: String(number), does: () => open(`/console/customers/${id}`) })),
    },
  ];
}
