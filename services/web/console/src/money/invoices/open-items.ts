/** The invoices that are not settled, which of them a transfer probably pays, and which transfers have paid one. */
import { get, type Schemas } from '../../../../shared/src/gateway/api';

type Invoice = Schemas['InvoiceSummary'];
type Transfer = Pick<Schemas['BankEntryView'], 'payer' | 'text' | 'unassigned'>;

/** All pages of them, the newest first. */
export async function loadOpenInvoices(filter: { city: string; customer?: string | undefined }, signal: AbortSignal, token?: string): Promise<Invoice[]> {
  const page = await get('/v1/operator/invoices', { query: { ...filter, state: 'open', page_token: token }, signal });
  return [...page.invoices, ...(page.next_page_token ? await loadOpenInvoices(filter, signal, page.next_page_token) : [])];
}

const plain = (text: string) => text.toLowerCase().replaceAll(/[^\p{L}\d]/gu, '');

/** The invoices that a transfer can pay: first those that it names, then those with its amount, then those of its payer. */
export function candidates(invoices: readonly Invoice[], { payer, text, unassigned }: Transfer): Invoice[] {
  const score = ({ number, open, customer_name: name }: Invoice) =>
    4 * Number(plain(text).includes(plain(number))) + 2 * Number(open?.amount_minor === unassigned?.amount_minor) + Number(plain(payer).includes(plain(name)));
  const payable = invoices.filter(({ open }) => open && open.amount_minor > 0 && open.currency === unassigned?.currency);
  return payable.toSorted((a, b) => score(b) - score(a));
}

/** The part of a transfer that pays one invoice. */
export interface AssignedTransfer {
  id: string;
  day: string;
  minor: number;
}

/** The transfers among the payments of an invoice, less what was taken back of them. */
export function assignedTransfers(payments: readonly Schemas['InvoicePaymentView'][]): AssignedTransfer[] {
  const transfers = new Map<string, AssignedTransfer>();
  for (const { bank_entry: id, pay_date: day, amount } of payments) {
    if (!id) continue;
    const before = transfers.get(id) ?? { id, day, minor: 0 };
    transfers.set(id, { ...before, minor: before.minor + (amount?.amount_minor ?? 0) });
  }
  return [...transfers.values()].filter(({ minor }) => minor > 0);
}
