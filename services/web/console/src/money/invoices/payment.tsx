/** Records money that has arrived for an invoice, or that was paid back. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { t } from '../../locale/language';
import { AmountField, positiveAmountIn } from '../../parts/amount';
import { Ask, textOf } from '../../parts/ask';
import { dayText } from '../../parts/data/day';
import { assignedTransfers, type AssignedTransfer } from './open-items';
import type { Invoice } from './state';

interface Props {
  invoice: Schemas['InvoiceView'];
  isBack: boolean;
  /** The day in the city. */
  today: string;
  changed: () => void;
  close: () => void;
}

export function RecordPayment({ invoice, isBack, today, changed, close }: Props) {
  const [transfer, setTransfer] = useState<AssignedTransfer>();
  const transfers = isBack ? assignedTransfers(invoice.payments) : [];
  const { amount_minor: openMinor, currency } = invoice.open!;
  const sign = isBack ? -1 : 1;
  const submit = async (fields: FormData) => {
    const amount = { amount_minor: sign * positiveAmountIn(fields, 'amount', currency).amount_minor, currency };
    const body = { amount, pay_date: textOf(fields, 'day'), bank_entry: transfer?.id ?? null, note: textOf(fields, 'note') };
    const { open } = await post('/v1/operator/invoices/{id}/payments', body, { id: invoice.id }).finally(changed);
    return openText(invoice, open);
  };
  const title = isBack ? t(`Repayment for ${invoice.number}`, `Rückzahlung zu ${invoice.number}`) : t(`Payment for ${invoice.number}`, `Zahlung zu ${invoice.number}`);
  return (
    <Ask title={title} action={t('Record', 'Erfassen')} submit={submit} close={close}>
      <p>
        {isBack
          ? t('Use this for money that you have repaid, or a payment recorded in error. No money is sent.', 'Für Geld, das Sie zurückgezahlt haben, oder eine irrtümlich erfasste Zahlung. Das überweist kein Geld.')
          : t('Use this for money received in your bank account that you will not import from a statement.', 'Für Geld, das auf Ihrem Konto eingegangen ist und das Sie nicht mit einem Kontoauszug importieren.')}
      </p>
      {transfers.length > 0 && <TransferChoice transfers={transfers} currency={currency} choose={setTransfer} />}
      <AmountField key={`amount ${transfer?.id}`} name="amount" label={t('Amount', 'Betrag')} currency={currency} minor={transfer?.minor ?? (sign * openMinor > 0 ? sign * openMinor : undefined)} required />
      <label key={`day ${transfer?.id}`}>
        {t('Payment date', 'Zahlungsdatum')}
        <input name="day" type="date" required max={today} defaultValue={transfer?.day ?? today} />
        <small class="hint">{t('The payment is posted on this date.', 'Die Zahlung wird an diesem Tag gebucht.')}</small>
      </label>
      <label>
        {t('Note (optional)', 'Notiz (optional)')}
        <input name="note" maxLength={200} autocomplete="off" />
      </label>
    </Ask>
  );
}

function TransferChoice({ transfers, currency, choose }: { transfers: readonly AssignedTransfer[]; currency: string; choose: (transfer: AssignedTransfer | undefined) => void }) {
  return (
    <label>
      {t('Transfer assigned in error', 'Irrtümlich zugeordnete Überweisung')}
      <select onChange={(event) => choose(transfers.find(({ id }) => id === event.currentTarget.value))}>
        <option value="">{t('None', 'Keine')}</option>
        {transfers.map(({ id, day, minor }) => (
          <option key={id} value={id}>
            {dayText(day)}, {money({ amount_minor: minor, currency })}
          </option>
        ))}
      </select>
      <small class="hint">{t('You can then assign it to another invoice.', 'Sie können sie dann einer anderen Rechnung zuordnen.')}</small>
    </label>
  );
}

/** What to tell the operator after a payment. */
export function openText({ number }: Invoice, open: Invoice['open']): string {
  return open?.amount_minor ? t(`${money(open)} of ${number} is open.`, `${money(open)} von ${number} sind offen.`) : t(`${number} is settled.`, `${number} ist ausgeglichen.`);
}
