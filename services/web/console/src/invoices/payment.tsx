/** Records money that has arrived for an invoice, or that was paid back. */
import { post } from '../../../shared/src/api';
import { money } from '../../../shared/src/format';
import { t } from '../language';
import { AmountField, amountIn } from '../parts/amount';
import { Ask, textOf } from '../parts/ask';
import type { Invoice } from './state';

export function RecordPayment({ invoice, isBack, changed, close }: { invoice: Invoice; isBack: boolean; changed: () => void; close: () => void }) {
  const { amount_minor: openMinor, currency } = invoice.open!;
  const sign = isBack ? -1 : 1;
  const submit = async (fields: FormData) => {
    const amount = { amount_minor: sign * amountIn(fields, 'amount', currency)!.amount_minor, currency };
    const { open } = await post('/v1/operator/invoices/{id}/payments', { amount, note: textOf(fields, 'note') }, { id: invoice.id }).finally(changed);
    return openText(invoice, open);
  };
  const title = isBack ? t(`Repayment for ${invoice.number}`, `Rückzahlung zu ${invoice.number}`) : t(`Payment for ${invoice.number}`, `Zahlung zu ${invoice.number}`);
  return (
    <Ask title={title} action={t('Record', 'Erfassen')} submit={submit} close={close}>
      <p>
        {isBack
          ? t('For money that you have paid back, or a payment that was recorded by mistake. This sends no money.', 'Für Geld, das Sie zurückgezahlt haben, oder eine irrtümlich erfasste Zahlung. Das überweist kein Geld.')
          : t('For money that has arrived in your bank account, and that you will not import with a statement.', 'Für Geld, das auf Ihrem Konto eingegangen ist und das Sie nicht mit einem Kontoauszug importieren.')}
      </p>
      <AmountField name="amount" label={t('Amount', 'Betrag')} currency={currency} minor={sign * openMinor > 0 ? sign * openMinor : undefined} required />
      <label>
        {t('Note (optional)', 'Notiz (freiwillig)')}
        <input name="note" maxLength={200} autocomplete="off" />
      </label>
    </Ask>
  );
}

/** What to tell the operator after a payment. */
export function openText({ number }: Invoice, open: Invoice['open']): string {
  return open?.amount_minor ? t(`${money(open)} of ${number} is open.`, `${money(open)} von ${number} sind offen.`) : t(`${number} is settled.`, `${number} ist ausgeglichen.`);
}
