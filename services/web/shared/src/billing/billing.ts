/** What an order on a customer's account says: its cost centre, and the values of the customer's fields. */
import type { Schemas } from '../gateway/api';

export type OrderForm = Pick<Schemas['OrderFormView'], 'id' | 'name' | 'cost_centres' | 'fields'>;

/** Who pays. The price depends on this. */
export type Payer = { customer: string } | { voucher: string };

export interface BillingDetails {
  cost_centre?: string;
  fields: { label: string; value: string }[];
}

export const COST_CENTRE = 'cost_centre';
export const fieldName = (label: string) => `field ${label}`;

/** The details in a form with `BillingFields`. Empty fields are left out. */
export function detailsIn(data: FormData, form: OrderForm): BillingDetails {
  const text = (name: string) => String(data.get(name) ?? '').trim();
  const fields = form.fields.map(({ label }) => ({ label, value: text(fieldName(label)) }));
  return { ...(text(COST_CENTRE) && { cost_centre: text(COST_CENTRE) }), fields: fields.filter(({ value }) => value) };
}

/** Whether a value may be sent. The gateway knows more regular expressions than browsers, and checks the value again. */
export function fitsPattern(value: string, pattern: string | null): boolean {
  if (!pattern || !value) return true;
  try {
    return new RegExp(`^(?:${pattern})$`, 'u').test(value);
  } catch {
    return true;
  }
}

/** `4100 Dialysis` */
export const centreText = (code: string, name: string) => `${code} ${name}`.trim();
