/** The form for a credit note: for a whole invoice, or for some of its rides, wholly or in part. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { t } from '../../locale/language';
import { AmountField, positiveAmountIn } from '../../parts/amount';
import { Ask, Reason, textOf } from '../../parts/ask';
import { fits } from '../../trips/list/filter';

type Ride = Schemas['InvoicedRideView'];

/** With more rides, the form has a search. */
const SEARCH_FROM = 8;

export const creditableMinor = ({ amount, credited }: Ride) => (amount?.amount_minor ?? 0) - (credited?.amount_minor ?? 0);

/** Enter in the search would issue the credit note, which cannot be undone. */
const ignoreEnter = (event: KeyboardEvent) => event.key === 'Enter' && event.preventDefault();

interface Props {
  invoice: Schemas['InvoiceView'];
  zone: string;
  changed: () => void;
  close: () => void;
}

export function CreditNote({ invoice, zone, changed, close }: Props) {
  const [isWhole, setWhole] = useState(false);
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [text, setText] = useState('');
  const currency = invoice.total!.currency;
  const rides = invoice.rides.filter((ride) => creditableMinor(ride) > 0);
  const timeOf = (ride: Ride) => (ride.at ? clockTime(ride.at, zone, 'day') : '');
  const wayOf = (ride: Ride) => [ride.cost_centre, [ride.pickup, ride.dropoff].filter(Boolean).join(' → ')].filter(Boolean).join(' · ');
  // A chosen ride stays in the form, so that its amount is sent.
  const shown = rides.filter((ride) => chosen.includes(ride.trip) || fits(text, `${timeOf(ride)} ${wayOf(ride)}`));
  const toggle = (trip: string) => setChosen(chosen.includes(trip) ? chosen.filter((one) => one !== trip) : [...chosen, trip]);
  const submit = async (fields: FormData) => {
    // The gateway takes zero for the whole ride.
    const credits = isWhole ? [] : chosen.map((trip) => ({ trip, amount_minor: positiveAmountIn(fields, trip, currency).amount_minor }));
    const note = await post('/v1/operator/invoices/{id}/credit-notes', { reason: textOf(fields, 'reason'), whole_invoice: isWhole, rides: credits }, { id: invoice.id }).finally(changed);
    return t(`The credit note ${note.number} is issued: ${money(note.total)}.`, `Die Gutschrift ${note.number} ist ausgestellt: ${money(note.total)}.`);
  };
  return (
    <Ask title={t(`Credit note for ${invoice.number}`, `Gutschrift zu ${invoice.number}`)} action={t('Issue the credit note', 'Gutschrift ausstellen')} isReady={isWhole || chosen.length > 0} submit={submit} close={close}>
      <Reason name="reason" hint={t('Printed on the credit note. Driver earnings are not affected.', 'Er steht auf der Gutschrift. Die Fahrer behalten ihren Anteil.')} />
      <label class="choice">
        <input type="checkbox" checked={isWhole} onChange={() => setWhole(!isWhole)} />
        {t('The whole invoice', 'Die ganze Rechnung')}
      </label>
      {!isWhole && rides.length >= SEARCH_FROM && <input type="search" aria-label={t('Find a ride', 'Fahrt suchen')} placeholder={t('Day, cost centre or place', 'Tag, Kostenstelle oder Ort')} value={text} onKeyDown={ignoreEnter} onInput={(event) => setText(event.currentTarget.value)} />}
      {!isWhole && (
        <ul class="credit-rides" aria-label={t('Rides', 'Fahrten')}>
          {shown.map((ride) => (
            <li key={ride.trip}>
              <label class="choice">
                <input type="checkbox" checked={chosen.includes(ride.trip)} onChange={() => toggle(ride.trip)} />
                <span class="credit-ride">
                  {timeOf(ride)}, {money({ amount_minor: creditableMinor(ride), currency })}
                  <small class="hint">{wayOf(ride)}</small>
                </span>
              </label>
              {chosen.includes(ride.trip) && <AmountField name={ride.trip} label={t('Credit including tax', 'Gutschrift brutto')} currency={currency} minor={creditableMinor(ride)} required />}
            </li>
          ))}
        </ul>
      )}
    </Ask>
  );
}

/** Closes what is open of an invoice, such as a deducted discount or a bank fee. */
export function WriteOff({ invoice, changed, close }: Omit<Props, 'zone'>) {
  const { amount_minor: openMinor, currency } = invoice.open!;
  const submit = async (fields: FormData) => {
    const body = { reason: textOf(fields, 'reason'), whole_invoice: false, rides: [], amount: positiveAmountIn(fields, 'amount', currency) };
    const note = await post('/v1/operator/invoices/{id}/credit-notes', body, { id: invoice.id }).finally(changed);
    return t(`The credit note ${note.number} is issued: ${money(note.total)}.`, `Die Gutschrift ${note.number} ist ausgestellt: ${money(note.total)}.`);
  };
  return (
    <Ask title={t(`Write off the balance of ${invoice.number}`, `Rest von ${invoice.number} ausbuchen`)} action={t('Write off', 'Ausbuchen')} submit={submit} close={close}>
      <AmountField name="amount" label={t('Amount including tax', 'Betrag brutto')} currency={currency} minor={openMinor} required />
      <Reason name="reason" hint={t('The customer gets a credit note with this reason, such as a discount or a bank fee.', 'Der Kunde bekommt eine Gutschrift mit diesem Grund, zum Beispiel Skonto oder Bankgebühr.')} />
    </Ask>
  );
}
