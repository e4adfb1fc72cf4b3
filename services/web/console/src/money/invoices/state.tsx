/** Whether an invoice is paid, as a coloured label. */
import type { Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';

export type Invoice = Schemas['InvoiceSummary'];

function stateOf({ kind, open, overdue, reminders, replaced_by: replacedBy }: Invoice): [look: string, text: string] {
  const left = open?.amount_minor ?? 0;
  if (kind === 'CREDIT_NOTE') return ['plain', t('Credit note', 'Gutschrift')];
  if (left === 0 && replacedBy) return ['plain', t('Replaced', 'Ersetzt')];
  if (left === 0) return ['good', t('Settled', 'Ausgeglichen')];
  if (left < 0) return ['new', t('Overpaid', 'Überzahlt')];
  if (!overdue) return ['new', t('Open', 'Offen')];
  return ['bad', reminders > 0 ? t(`Overdue, reminder ${reminders}`, `Überfällig, ${reminders}. Mahnung`) : t('Overdue', 'Überfällig')];
}

export function InvoiceState({ invoice }: { invoice: Invoice }) {
  const [look, text] = stateOf(invoice);
  return (
    <span class="mark" data-kind={look}>
      {text}
    </span>
  );
}
