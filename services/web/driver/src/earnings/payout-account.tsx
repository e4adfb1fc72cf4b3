/** The bank account that the driver is paid to. */
import { useEffect, useState } from 'preact/hooks';
import { ApiError, get, put, type Schemas } from '../../../shared/src/gateway/api';
import { persistently } from '../../../shared/src/gateway/persistent';
import { texts } from '../../../shared/src/locale/texts';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    title: 'Payout account',
    none: 'Add a bank account to receive payouts.',
    known: (holder: string, end: string) => `${holder}, number ending in ${end}`,
    change: 'Change the account',
    enter: 'Add an account',
    holder: 'Account holder, as registered with your bank',
    other: 'My account has no IBAN',
    country: 'Two-letter country code, such as US',
    bank: 'Bank code or routing number',
    number: 'Account number',
    save: 'Save',
    back: 'Back',
  },
  {
    title: 'Auszahlungskonto',
    none: 'Es gibt noch kein Konto. Darum kann Ihnen nichts ausgezahlt werden.',
    known: (holder, end) => `${holder}, Nummer endet auf ${end}`,
    change: 'Konto ändern',
    enter: 'Konto eingeben',
    holder: 'Kontoinhaber, wie ihn Ihre Bank schreibt',
    other: 'Mein Konto hat keine IBAN',
    country: 'Land, mit zwei Buchstaben wie US',
    bank: 'Bankleitzahl',
    number: 'Kontonummer',
    save: 'Speichern',
    back: 'Zurück',
  },
);

type Account = Schemas['PayoutAccountView'];

export function PayoutAccount() {
  const [account, setAccount] = useState<Account | null>();
  const [isOpen, setOpen] = useState(false);
  const [hasIban, setHasIban] = useState(true);
  const { isBusy, problem, run } = useAction();
  useEffect(() => {
    const failed = (error: unknown) => setAccount(error instanceof ApiError && error.status === 404 ? null : undefined);
    persistently(() => get('/v1/driver/payout-account')).then(setAccount, failed);
  }, []);
  if (account === undefined) return null;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '').trim();
    const number = hasIban
      ? { iban: text('iban') }
      : { country: text('country').toUpperCase(), bank_code: text('bank'), account_number: text('number') };
    run(async () => {
      setAccount(await put('/v1/driver/payout-account', { holder: text('holder'), ...number }));
      setOpen(false);
    });
  };
  return (
    <section class="card" aria-labelledby="payout-title">
      <h2 id="payout-title">{t().title}</h2>
      <p>{account ? t().known(account.holder, account.number_end) : t().none}</p>
      {!isOpen && <button onClick={() => setOpen(true)}>{account ? t().change : t().enter}</button>}
      {isOpen && (
        <form onSubmit={submit}>
          <label>
            {t().holder}
            <input name="holder" autocomplete="name" required defaultValue={account?.holder ?? ''} />
          </label>
          {hasIban ? (
            <label>
              IBAN
              <input name="iban" autocomplete="off" spellcheck={false} required />
            </label>
          ) : (
            <>
              <label>
                {t().country}
                <input name="country" autocomplete="country" maxLength={2} minLength={2} required />
              </label>
              <label>
                {t().bank}
                <input name="bank" inputMode="numeric" />
              </label>
              <label>
                {t().number}
                <input name="number" inputMode="numeric" required />
              </label>
            </>
          )}
          <label class="check">
            <input type="checkbox" checked={!hasIban} onChange={(event) => setHasIban(!event.currentTarget.checked)} />
            {t().other}
          </label>
          {problem && <p role="alert">{problem}</p>}
          <div class="buttons">
            <button type="button" onClick={() => setOpen(false)}>
              {t().back}
            </button>
            <button class="main" disabled={isBusy}>
              {t().save}
            </button>
          </div>
        </form>
      )}
    </section>
  );
}
