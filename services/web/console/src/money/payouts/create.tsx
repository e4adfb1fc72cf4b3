/** The form for a payout. Its button says how many drivers get how much, before anything is reserved. */
import { useEffect, useState } from 'preact/hooks';
import { setQuery } from '../../../../shared/src/page/address';
import { get, post } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { instantOf } from '../../../../shared/src/locale/zone';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';
import { AmountField, parseAmount } from '../../parts/amount';
import { Ask } from '../../parts/ask';
import { Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { LeftOut } from './left-out';

/** The sum is loaded when the operator has not typed for this time. */
const TYPING_MS = 300;

interface Terms {
  accounts?: 'ANY' | 'SEPA';
  minimum_minor?: number;
  as_of?: string;
}

/** `undefined` if the smallest amount is no amount. */
function termsOf(fields: Record<string, string>, city: City): Terms | undefined {
  const { accounts, until, minimum } = fields;
  const smallest = minimum?.trim() ? parseAmount(minimum, city.currency)?.amount_minor : 0;
  if (smallest === undefined) return undefined;
  return {
    ...((accounts === 'ANY' || accounts === 'SEPA') && { accounts }),
    ...(smallest > 0 && { minimum_minor: smallest }),
    ...(until && !Number.isNaN(Date.parse(`${until}Z`)) && { as_of: new Date(instantOf(until, city.time_zone)).toISOString() }),
  };
}

export function CreateBatch({ city, changed, close }: { city: City; changed: () => void; close: () => void }) {
  const { currency } = city;
  const [fields, setFields] = useState<Record<string, string>>({ accounts: currency === 'EUR' ? 'SEPA' : 'ANY' });
  const terms = termsOf(fields, city);
  const wanted = terms && JSON.stringify(terms);
  const [asked, setAsked] = useState(wanted);
  useEffect(() => {
    const timer = setTimeout(() => setAsked(wanted), TYPING_MS);
    return () => clearTimeout(timer);
  }, [wanted]);
  const loaded = useLoaded(asked === wanted ? asked : undefined, async (signal) => {
    const query = { currency, accounts: terms?.accounts, as_of: terms?.as_of, minimum_minor: terms?.minimum_minor?.toString() };
    return { asked, ...(await get('/v1/operator/payout-preview', { query, signal })) };
  });
  const preview = terms && loaded.value?.asked === wanted ? loaded.value : undefined;
  const sum = money(preview?.total);
  const submit = async () => {
    // The batch takes the time of the preview, so that rides that end after it do not change the sum.
    const batch = await post('/v1/operator/payouts', { currency, ...terms, as_of: preview?.as_of ?? null }).finally(changed);
    setQuery({ batch: batch.id, show: undefined, month: undefined });
    return t(`${money(batch.total)} is reserved. Download the file for your bank.`, `${money(batch.total)} sind reserviert. Laden Sie die Datei für Ihre Bank herunter.`);
  };
  const note = ({ target }: Event) => {
    const { name, value } = target as HTMLInputElement;
    setFields((before) => ({ ...before, [name]: value }));
  };
  return (
    <Ask title={t('Pay the drivers', 'Fahrer bezahlen')} action={preview?.count ? payText(preview.count, sum) : t('Pay', 'Bezahlen')} isReady={!!preview?.count} submit={submit} close={close}>
      <p>{t('This reserves what the drivers are owed. Then you send the file to your bank.', 'Das reserviert das Guthaben der Fahrer. Dann senden Sie die Datei an Ihre Bank.')}</p>
      <div class="stack" onInput={note}>
        <label>
          {t('Accounts', 'Konten')}
          <select name="accounts">
            {currency === 'EUR' && <option value="SEPA">{t('IBANs of the SEPA area, as pain.001 or CSV', 'IBANs im SEPA-Raum, als pain.001 oder CSV')}</option>}
            <option value="ANY">{t('All stored bank accounts, as CSV', 'Alle hinterlegten Bankkonten, als CSV')}</option>
            <option value="">{t('All drivers, as CSV without accounts', 'Alle Fahrer, als CSV ohne Konten')}</option>
          </select>
        </label>
        <label>
          {t('Pay balances as of', 'Guthaben auszahlen vom Stand')}
          <input name="until" type="datetime-local" />
          <small class="hint">{t(`In ${city.name} local time. Leave empty to use the current time.`, `In der Zeit von ${city.name}. Leer lassen für jetzt.`)}</small>
        </label>
        <AmountField name="minimum" label={t('Minimum amount', 'Mindestbetrag')} currency={currency} hint={t('Smaller balances carry over to the next payout.', 'Fahrer mit weniger Guthaben warten auf eine spätere Auszahlung.')} />
      </div>
      <div class="payout-sum" aria-live="polite">
        {!terms ? (
          <p class="no">{t('The minimum is not a valid amount.', 'Der Mindestbetrag ist kein gültiger Betrag.')}</p>
        ) : !preview ? (
          <Waiting problem={asked === wanted ? loaded.problem : undefined} reload={loaded.reload} lines={1} />
        ) : (
          <>
            <b>{preview.count > 0 ? t(`${sum} in total`, `Zusammen ${sum}`) : t('No drivers can be paid with these settings.', 'Mit dieser Auswahl kann niemand bezahlt werden.')}</b>
            <LeftOut drivers={preview.left_out} />
          </>
        )}
      </div>
    </Ask>
  );
}

function payText(count: number, sum: string): string {
  return count === 1 ? t(`Pay 1 driver ${sum}`, `${sum} an 1 Fahrer zahlen`) : t(`Pay ${count} drivers ${sum}`, `${sum} an ${count} Fahrer zahlen`);
}
