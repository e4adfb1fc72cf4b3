/** Imports statements of the bank, and lets the operator assign the transfers that have found no invoice. */
import { useState } from 'preact/hooks';
import { setQuery } from '../../../../shared/src/page/address';
import { get, post, upload, type Schemas } from '../../../../shared/src/gateway/api';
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

/** The limit of the gateway. */
const FILE_MAX_BYTES = 3_000_000;

const isUnassigned = ({ unassigned }: Transfer) => (unassigned?.amount_minor ?? 0) > 0;

export function ImportStatement({ changed, close }: { changed: () => void; close: () => void }) {
  const submit = async (fields: FormData) => {
    const file = fields.get('file') as File;
    if (file.size > FILE_MAX_BYTES) throw new Error(t('The file has more than 3 MB. Export a shorter period.', 'Die Datei hat mehr als 3 MB. Exportieren Sie einen kürzeren Zeitraum.'));
    const { entries, known } = await upload('/v1/operator/bank-statements', file).finally(changed);
    setQuery({ show: 'bank', invoice: undefined });
    const waiting = entries.filter(isUnassigned).length;
    const assigned = entries.length - waiting;
    return t(`Transfers: ${assigned} assigned, ${waiting} to assign, ${known} imported before.`, `Überweisungen: ${assigned} zugeordnet, ${waiting} zuzuordnen, ${known} schon importiert.`);
  };
  return (
    <Ask title={t('Import a bank statement', 'Kontoauszug importieren')} action={t('Import', 'Importieren')} submit={submit} close={close}>
      <p>{t('A transfer pays the invoices that it names, if it has their open amount. Each transfer counts once, so files may overlap.', 'Eine Überweisung bezahlt die Rechnungen, die sie nennt, wenn sie deren offenen Betrag hat. Jede Überweisung zählt einmal, Dateien dürfen sich also überschneiden.')}</p>
      <label>
        {t('XML file (camt.052, camt.053 or camt.054)', 'XML-Datei (camt.052, camt.053 oder camt.054)')}
        <input name="file" type="file" accept=".xml,application/xml,text/xml" required />
      </label>
    </Ask>
  );
}

export function Transfers({ city, changes, changed }: { city: City; changes: number; changed: () => void }) {
  const [showsAll, setShowsAll] = useState(false);
  const [assigning, setAssigning] = useState<Transfer>();
  const list = usePaged(`${showsAll} ${changes}`, async (page_token, signal) => {
    const page = await get('/v1/operator/bank-entries', { query: { unmatched: String(!showsAll), page_token }, signal });
    return { items: page.entries, next: page.next_page_token };
  });
  const dismiss = ({ id }: Transfer) =>
    post('/v1/operator/bank-entries/{id}/dismiss', undefined, { id })
      .then(() => say(t('The transfer is put aside. You can still assign it.', 'Die Überweisung ist beiseitegelegt. Sie können sie weiter zuordnen.')), (error: unknown) => say(problemText(error)))
      .finally(changed);
  return (
    <div class="stack">
      <label class="choice">
        <input type="checkbox" checked={showsAll} onChange={() => setShowsAll(!showsAll)} />
        {t('Also those that are assigned or put aside', 'Auch zugeordnete und beiseitegelegte')}
      </label>
      {list.items?.length === 0 && (
        <Nothing title={t('No transfer waits for you', 'Keine Überweisung wartet auf Sie')}>
          <p>{t('Transfers of an imported statement appear here if they name no invoice, or have another amount.', 'Überweisungen eines importierten Kontoauszugs erscheinen hier, wenn sie keine Rechnung nennen oder einen anderen Betrag haben.')}</p>
        </Nothing>
      )}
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
                {isUnassigned(transfer) && may('payments:write') && <button onClick={() => setAssigning(transfer)}>{t('Assign…', 'Zuordnen…')}</button>}
                {isUnassigned(transfer) && may('payments:write') && !transfer.dismissed && <button onClick={() => dismiss(transfer)}>{t('Pays no invoice', 'Bezahlt keine Rechnung')}</button>}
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
  const rest = money(transfer.unassigned);
  const unassigned = transfer.dismissed ? t(`${rest} put aside`, `${rest} beiseitegelegt`) : t(`${rest} to assign`, `${rest} zuzuordnen`);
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
      {invoices?.length === 0 && <p>{t('No invoice is open.', 'Keine Rechnung ist offen.')}</p>}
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
