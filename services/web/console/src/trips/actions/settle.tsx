/** Records what has really happened on a trip: who drove, the fare, and what was collected in the car. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ApiError, get, post } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { t, words } from '../../locale/language';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, Reason, textOf } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { Waiting } from '../../parts/layout';
import { useAccountSearch } from '../../search/accounts';

export const SETTLE = t('Settle the trip', 'Fahrt abrechnen');

interface Props {
  trip: string;
  city: string;
  changed: () => void;
  close: () => void;
}

export function Settle({ trip: id, city, changed, close }: Props): JSX.Element {
  const loaded = useLoaded(id, async (signal) => (await get('/v1/operator/trips/{id}', { id, signal })).trip);
  const [needsConfirmation, setNeedsConfirmation] = useState(false);
  const trip = loaded.value;
  const currency = trip?.fare?.currency;
  const submit = async (fields: FormData): Promise<string> => {
    const body = {
      note: textOf(fields, 'note'),
      driver: textOf(fields, 'driver') || null,
      fare: amountIn(fields, 'fare', currency!) ?? null,
      collected: amountIn(fields, 'collected', currency!) ?? null,
      paid_with: (textOf(fields, 'paid_with') || null) as 'CASH' | 'TERMINAL' | null,
      is_amount_confirmed: fields.has('confirmed'),
    };
    try {
      const { trip: settled, correction } = await post('/v1/operator/trips/{id}/settle', body, { id }).finally(changed);
      const charge = money(correction?.charge ?? settled.charge);
      const refund = correction?.refunded?.amount_minor ? money(correction.refunded) : undefined;
      return refund ? t(`Settled. ${refund} is refunded to the card.`, `Abgerechnet. ${refund} gehen auf die Karte zurück.`) : t(`Settled at ${charge}.`, `Mit ${charge} abgerechnet.`);
    } catch (error) {
      if (!(error instanceof ApiError && error.reason === 'AMOUNT_IMPLAUSIBLE')) throw error;
      setNeedsConfirmation(true);
      throw new Error(t(`The fare is far from the quoted ${money(trip?.fare)}. Check it, and confirm it.`, `Der Fahrpreis weicht stark vom Angebot über ${money(trip?.fare)} ab. Prüfen und bestätigen Sie ihn.`), { cause: error });
    }
  };
  return (
    <Ask title={SETTLE} action={SETTLE} submit={submit} close={close} isReady={!!currency}>
      <p>{t('Empty fields stay as recorded. What is unpaid becomes the rider’s outstanding balance, and what a card has paid too much is refunded.', 'Leere Felder bleiben wie erfasst. Was nicht bezahlt ist, schuldet der Fahrgast. Was eine Karte zu viel bezahlt hat, wird erstattet.')}</p>
      {!trip && <Waiting problem={loaded.problem} reload={loaded.reload} lines={4} />}
      {currency && (
        <>
          <DriverField city={city} />
          <AmountField name="fare" label={t('Fare', 'Fahrpreis')} currency={currency} hint={t(`With waiting, without tolls. Quoted: ${money(trip.fare)}.`, `Mit Wartezeit, ohne Maut. Angebot: ${money(trip.fare)}.`)} />
          {needsConfirmation && (
            <label class="choice">
              <input type="checkbox" name="confirmed" /> {t('The fare is right', 'Der Fahrpreis stimmt')}
            </label>
          )}
          <div class="form-grid">
            <AmountField name="collected" label={t('Collected in the car', 'Im Wagen kassiert')} currency={currency} />
            <label>
              {t('Paid by', 'Bezahlt mit')}
              <select name="paid_with">
                <option value="">{t('As recorded', 'Wie erfasst')}</option>
                <option value="CASH">{words('CASH')}</option>
                <option value="TERMINAL">{words('TERMINAL')}</option>
              </select>
            </label>
          </div>
        </>
      )}
      <Reason name="note" />
    </Ask>
  );
}

function DriverField({ city }: { city: string }): JSX.Element {
  const [text, setText] = useState('');
  const found = useAccountSearch(text, city);
  const drivers = text.trim() ? (found.value?.drivers ?? []) : undefined;
  return (
    <div class="form-grid">
      <label>
        {t('Find a driver', 'Fahrer suchen')}
        <input type="search" value={text} onInput={(event) => setText(event.currentTarget.value)} maxLength={100} autocomplete="off" placeholder={t('Name, plate or phone number', 'Name, Kennzeichen oder Telefonnummer')} />
      </label>
      <label>
        {t('Driven by', 'Gefahren von')}
        <select name="driver" required={!!drivers}>
          {!drivers && <option value="">{t('As recorded', 'Wie erfasst')}</option>}
          {drivers?.map(({ id, name, plate }) => (
            <option key={id} value={id} translate={false}>
              {[name, plate].filter(Boolean).join(' · ')}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}
