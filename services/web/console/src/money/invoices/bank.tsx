/** Lets the operator assign the imported transfers that have found no invoice. */
import { useState } from 'preact/hooks';
import { get, post, type Schemas } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { may } from '../../people/fleets/me';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';
import { AmountField, positiveAmountIn } from '../../parts/amount';
import { Ask } from '../../parts/ask';
import { dayText } from '../../parts/data/day';
import { Nothing, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { say } from '../../parts/notice';
import { ListEnd, usePaged } from '../../parts/paged';
import { problemText } from '../../locale/problems';
import { candidates, loadOpenInvoices } from './open-items';
import { openText } from './payment';

type Transfer = Schemas['BankEntryView'];

export const isUnassigned = ({ unassigned }: Transfer) => !!unassigned?.amount_minor;
const isReversal = ({ amount }: Transfer) => (amount?.amount_minor ?? 0) < 0;

export function Transfers({ city, changes, changed }: { city: City; changes: number; changed: () => void }) {
  const [showsAll, setShowsAll] = useState(false);
  const [assigning, setAssigning] = useState<Transfer>();
  const list = usePaged(`${showsAll} ${changes}`, async (page_token, signal) => {
    const page = await get('/v1/operator/bank-entries', { query: { unmatched: String(!showsAll), page_token }, signal });
    return { items: page.entries, next: page.next_page_token };
  });
  const dismiss = ({ id }: Transfer) =>
    post('/v1/operator/bank-entries/{id}/dismiss', undefined, { id })
      .then(() => say(t('Transfer ignored. You can still assign it.', 'Die Überweisung wird ignoriert. Sie können sie weiter zuordnen.')), (error: unknown) => say(problemText(error)))
      .finally(changed);
  return (
    <div class="stack">
      <label class="choice">
        <input type="checkbox" checked={showsAll} onChange={() => setShowsAll(!showsAll)} />
        {t('Include assigned and ignored transfers', 'Auch zugeordnete und ignorierte')}
      </label>
      {list.items?.length === 0 && (
        <Nothing title={t('No unmatched transfers', 'Keine offenen Überweisungen')}>
          <p>{t('Imported transfers appear here if their reference or amount matches no invoice.', 'Überweisungen eines importierten Kontoauszugs erscheinen hier, wenn sie keine Rechnung nennen oder einen anderen Betrag haben.')}</p>
        </Nothing>
      )}
      {list.items?.some((one) => isUnassigned(one) && !isReversal(one) && !one.dismissed) && <p class="hint">{t('No reminders are sent for earlier invoices until these transfers are assigned or ignored.', 'Für frühere Rechnungen geht keine Mahnung hinaus, bis diese Überweisungen zugeordnet oder ignoriert sind.')}</p>}
      {!!list.items?.length && (
        <ul class="card part invoice-lines transfers">
          {list.items.map((transfer) => (
            <li key={transfer.id}>
              <span>
                <b translate={false}>{transfer.payer}</b> {dayText(transfer.booked_on)}
              </span>
              <b class="number">{money(transfer.amount)}</b>
              <small translate={false}>{transfer.text}</small>
              <div class="actions">
                <span class="mark" data-kind={!isUnassigned(transfer) ? 'good' : transfer.dismissed ? 'plain' : 'new'}>
                  {stateText(transfer)}
                </span>
                {isUnassigned(transfer) && !isReversal(transfer) && may('payments:write') && <button onClick={() => setAssigning(transfer)}>{t('Assign…', 'Zuordnen…')}</button>}
                {isUnassigned(transfer) && may('payments:write') && !transfer.dismissed && <button onClick={() => dismiss(transfer)}>{isReversal(transfer) ? t('Done', 'Erledigt') : t('Ignore', 'Ignorieren')}</button>}
              </div>
            </li>
          ))}
        </ul>
      )}
      <ListEnd list={list} />
      {assigning && <Assign city={city} transfer={assigning} changed={changed} close={() => setAssigning(undefined)} />}
    </div>
  );
}

function stateText(transfer: Transfer): string {
  const numbers = transfer.invoice_numbers.join(', ');
  if (!numbers && !isUnassigned(transfer)) return t('Reversed by the bank', 'Von der Bank zurückgebucht');
  if (isReversal(transfer)) return transfer.dismissed ? t('Reversal, done', 'Rückbuchung, erledigt') : t('Reversal without a matching transfer: record a repayment for the invoice', 'Rückbuchung ohne ihre Überweisung: Erfassen Sie bei der Rechnung eine Rückzahlung');
  const rest = money(transfer.unassigned);
  const unassigned = transfer.dismissed ? t(`${rest} ignored`, `${rest} ignoriert`) : t(`${rest} to assign`, `${rest} zuzuordnen`);
  return [numbers && t(`Pays ${numbers}`, `Bezahlt ${numbers}`), isUnassigned(transfer) && unassigned].filter(Boolean).join(' · ');
}

function Assign({ city, transfer, changed, close }: { city: City; transfer: Transfer; changed: () => void; close: () => void }) {
  const { value, problem, reload } = useLoaded(city.id, (signal) => loadOpenInvoices({ city: city.id }, signal));
  const [picked, setPicked] = useState<string>();
  const invoices = value && candidates(value, transfer);
  const invoice = invoices?.find((one) => one.id === picked) ?? invoices?.[0];
  const { amount_minor: restMinor, currency } = transfer.unassigned!;
  const submit = async (fields: FormData) => {
    const body = { amount: positiveAmountIn(fields, 'amount', currency), bank_entry: transfer.id, note: '' };
    const { open } = await post('/v1/operator/invoices/{id}/payments', body, { id: invoice!.id }).finally(changed);
    return openText(invoice!, open);
  };
  return (
    <Ask title={t(`Assign ${money(transfer.unassigned)} of ${transfer.payer}`, `${money(transfer.unassigned)} von ${transfer.payer} zuordnen`)} action={t('Assign', 'Zuordnen')} isReady={!!invoice} submit={submit} close={close}>
      {transfer.text && <blockquote translate={false}>{transfer.text}</blockquote>}
      {!invoices && <Waiting problem={problem} reload={reload} lines={2} />}
      {invoices?.length === 0 && <p>{t('No open invoices.', 'Keine Rechnung ist offen.')}</p>}
      {invoice && (
        <>
          <label>
            {t('Invoice', 'Rechnung')}
            <select value={invoice.id} onChange={(event) => setPicked(event.currentTarget.value)}>
              {invoices?.map((one) => (
                <option key={one.id} value={one.id}>
                  {one.number}, {one.customer_name}, {money(one.open)}
                </option>
              ))}
            </select>
          </label>
          <AmountField key={invoice.id} name="amount" label={t('Amount', 'Betrag')} currency={currency} minor={Math.min(restMinor, invoice.open!.amount_minor)} required />
        </>
      )}
    </Ask>
  );
}
