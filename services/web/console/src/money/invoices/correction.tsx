/** Replaces an invoice that has a wrong address, and links an invoice with its replacement. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { t } from '../../locale/language';
import { Ask, Reason, textOf } from '../../parts/ask';
import { addressWith } from '../../parts/layout';
import { Row } from '../../parts/row';
import { creditableMinor } from './credit-note';

interface Props {
  invoice: Schemas['InvoiceView'];
  changed: () => void;
}

export function Correction({ invoice, changed }: Props) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {invoice.kind === 'INVOICE' && !invoice.replaced_by && <button onClick={() => setOpen(true)}>{t('Correct the address…', 'Anschrift berichtigen…')}</button>}
      {isOpen && <CorrectionForm invoice={invoice} changed={changed} close={() => setOpen(false)} />}
    </>
  );
}

function CorrectionForm({ invoice, changed, close }: Props & { close: () => void }) {
  const [rebilled, setRebilled] = useState<string[]>([]);
  const toggle = (id: string) => setRebilled(rebilled.includes(id) ? rebilled.filter((one) => one !== id) : [...rebilled, id]);
  const hasLines = rebilled.length > 0 || invoice.rides.some((ride) => creditableMinor(ride) > 0);
  const submit = async (fields: FormData) => {
    const { number, total } = await post('/v1/operator/invoices/{id}/correct', { reason: textOf(fields, 'reason'), rebilled_credit_notes: rebilled }, { id: invoice.id }).finally(changed);
    return t(`The new invoice ${number} is issued: ${money(total)}.`, `Die neue Rechnung ${number} ist ausgestellt: ${money(total)}.`);
  };
  return (
    <Ask title={t(`Correct ${invoice.number}`, `${invoice.number} berichtigen`)} action={t('Issue the new invoice', 'Neue Rechnung ausstellen')} isReady={hasLines} submit={submit} close={close}>
      <p>
        {t(
          'Update the customer first. A credit note cancels this invoice, and a new one lists its rides with the current address. Payments move to the new invoice.',
          'Ändern Sie zuerst den Kunden. Eine Gutschrift storniert diese Rechnung, und eine neue enthält ihre Fahrten mit der aktuellen Anschrift. Zahlungen werden auf die neue Rechnung umgebucht.',
        )}
      </p>
      <Reason name="reason" hint={t('Printed on the credit note.', 'Er steht auf der Gutschrift.')} />
      {invoice.credit_notes.map((note) => (
        <label key={note.id} class="choice">
          <input type="checkbox" checked={rebilled.includes(note.id)} onChange={() => toggle(note.id)} />
          <span class="credit-ride">
            {t(`Bill credit note ${note.number} again`, `Gutschrift ${note.number} wieder berechnen`)}
            <small class="hint">{`${money(note.total)} · ${note.reason}`}</small>
          </span>
        </label>
      ))}
    </Ask>
  );
}

export function CorrectionLinks({ invoice: { replaces, replaced_by: replacedBy } }: Pick<Props, 'invoice'>) {
  return (
    <>
      {replaces && (
        <Row name={t('Replaces', 'Ersetzt')}>
          <a href={addressWith('invoice', replaces)}>{t('Previous invoice', 'Die frühere Rechnung')}</a>
        </Row>
      )}
      {replacedBy && (
        <Row name={t('Replaced by', 'Ersetzt durch')}>
          <a href={addressWith('invoice', replacedBy)}>{t('New invoice', 'Die neue Rechnung')}</a>
        </Row>
      )}
    </>
  );
}
