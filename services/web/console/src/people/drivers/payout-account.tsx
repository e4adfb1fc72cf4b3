/** The bank account that a driver is paid to. */
import { useState } from 'preact/hooks';
import { get, put } from '../../../../shared/src/gateway/api';
import { may } from '../fleets/me';
import { Ask, textOf } from '../../parts/ask';
import { Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { Row } from '../../parts/row';
import { inWords } from './fleet';
import { t, words } from '../../locale/language';

export function PayoutAccount({ driver }: { driver: string }) {
  const [isChanging, setChanging] = useState(false);
  const loaded = useLoaded(driver, (stop) => get('/v1/operator/drivers/{id}/payout-account', { id: driver, signal: stop }));
  const account = loaded.value;
  const isMissing = loaded.problem?.status === 404;
  const submit = async (fields: FormData) => {
    const names = ['holder', 'iban', 'country', 'bank_code', 'account_number'] as const;
    const given = names.map((name) => [name, textOf(fields, name)] as const).filter(([, text]) => text);
    const body = { holder: textOf(fields, 'holder'), ...Object.fromEntries(given) };
    const stored = await put('/v1/operator/drivers/{id}/payout-account', body, { id: driver });
    loaded.reload();
    return t(`Saved: the account of ${stored.holder} ending in ${stored.number_end}.`, `Gespeichert: das Konto von ${stored.holder}, das auf ${stored.number_end} endet.`);
  };
  const change = (account || isMissing) && may('payments:write') && <button onClick={() => setChanging(true)}>{account ? t('Replace…', 'Ersetzen…') : t('Enter…', 'Eintragen…')}</button>;
  return (
    <Part title={t('Payout account', 'Auszahlungskonto')} aside={change}>
      {account ? (
        <dl class="facts">
          <Row name={t('Account holder', 'Kontoinhaber')}>{account.holder}</Row>
          <Row name={account.has_iban ? 'IBAN' : t('Account', 'Konto')}>
            {account.country} …{account.number_end}
          </Row>
          <Row name={t('Entered by', 'Eingetragen von')}>
            {words(account.changed_by)}
            {account.changed_at && `, ${inWords(account.changed_at.slice(0, 10))}`}
          </Row>
        </dl>
      ) : isMissing ? (
        <p class="empty">{t('No bank account on file. The driver is excluded from bank payouts.', 'Der Fahrer hat kein Bankkonto hinterlegt. Auszahlungen auf Konten lassen ihn aus.')}</p>
      ) : (
        <Waiting problem={loaded.problem} reload={loaded.reload} />
      )}
      {isChanging && (
        <Ask title={t('Driver’s bank account', 'Bankkonto des Fahrers')} action={t('Save', 'Speichern')} submit={submit} close={() => setChanging(false)}>
          {account && <p>{t('Payouts to a changed account are held for a waiting period, in case the change was made from a stolen phone.', 'Auf ein ersetztes Konto wird erst nach einer Wartezeit gezahlt, weil jemand mit einem gestohlenen Telefon das Konto ändern kann.')}</p>}
          <label>
            {t('Account holder, as registered with the bank', 'Inhaber, wie die Bank ihn kennt')}
            <input name="holder" required maxLength={100} autocomplete="off" />
          </label>
          <label>
            IBAN
            <input name="iban" autocomplete="off" spellcheck={false} />
          </label>
          <details>
            <summary>{t('An account without an IBAN', 'Ein Konto ohne IBAN')}</summary>
            <div class="stack">
              <label>
                {t('Country, such as US', 'Land, zum Beispiel US')}
                <input name="country" maxLength={2} autocomplete="off" />
              </label>
              <label>
                {t('Bank code, such as a routing number', 'Bankleitzahl')}
                <input name="bank_code" autocomplete="off" />
              </label>
              <label>
                {t('Account number', 'Kontonummer')}
                <input name="account_number" autocomplete="off" />
              </label>
            </div>
          </details>
        </Ask>
      )}
    </Part>
  );
}
