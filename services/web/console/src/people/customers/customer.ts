/** A customer whose rides are paid by invoice, and how the parts of their page save a change. */
import { get, put, type Schemas } from '../../../../shared/src/gateway/api';
import type { OrderForm } from '../../../../shared/src/billing/billing';
import { money } from '../../../../shared/src/locale/format';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';

export type Customer = Required<Schemas['CustomerData']>;

export interface CustomerProps {
  customer: Customer;
  city: City;
  /** Loads the customer again. */
  changed: () => void;
}

export const asCustomer = (data: Schemas['CustomerData']) => data as Customer;

/** The gateway refuses this if somebody else has changed the customer meanwhile, so the page loads it again in any case. */
export async function saveChange({ customer, changed }: CustomerProps, change: Partial<Customer>): Promise<string> {
  const saved = await put('/v1/operator/customers/{id}', { ...customer, ...change }, { id: customer.id }).finally(changed);
  return t(`${saved.title} updated.`, `${saved.title} ist geändert.`);
}

/** All customers of a city, by their numbers. */
export async function loadCustomers(city: string, signal: AbortSignal, token?: string): Promise<Customer[]> {
  const page = await get('/v1/operator/customers', { query: { city, page_token: token }, signal });
  const rest = page.next_page_token ? await loadCustomers(city, signal, page.next_page_token) : [];
  return [...page.customers.map(asCustomer), ...rest];
}

/** What a dispatcher has to enter for a ride. */
export function orderFormOf({ id, title, cost_centres: centres, fields }: Customer): OrderForm {
  return {
    id,
    name: title,
    cost_centres: centres.map((centre) => ({ code: centre.code, name: centre.title ?? '' })),
    fields: fields.map((field) => ({ label: field.label, is_required: !!field.is_required, pattern: field.pattern || null, example: field.example || null })),
  };
}

export const inCity = (minor: number, { currency }: City) => money({ amount_minor: minor, currency });

export const PERIODS = {
  MONTHLY: t('Monthly', 'Monatlich'),
  WEEKLY: t('Weekly', 'Wöchentlich'),
  BY_RIDE: t('After each ride', 'Nach jeder Fahrt'),
} as const;
