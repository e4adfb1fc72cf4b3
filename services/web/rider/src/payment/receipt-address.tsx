/** The e-mail address that gets each receipt. It is used after the rider has entered the code that was sent to it. */
import { useEffect, useState } from 'preact/hooks';
import { get, post, put, type Schemas } from '../../../shared/src/gateway/api';
import { problemText } from '../../../shared/src/locale/problems';
import { texts } from '../../../shared/src/locale/texts';
import { Dialog } from '../parts/dialog';
import { Icon } from '../parts/icon';

const t = texts(
  {
    title: 'Receipts by e-mail',
    none: 'E-mail receipts are off. You can always find receipts in this app.',
    unconfirmed: (address: string) => `Enter the code that we have sent to ${address}.`,
    address: 'E-mail address',
    send: 'Send me a code',
    code: 'Code from the e-mail',
    confirm: 'Confirm the address',
    other: 'Use another address',
    remove: 'Stop sending receipts',
  },
  {
    title: 'Quittungen per E-Mail',
    none: 'Sie erhalten keine. In dieser App sind sie immer.',
    unconfirmed: (address) => `Geben Sie den Code ein, den wir an ${address} gesendet haben.`,
    address: 'E-Mail-Adresse',
    send: 'Code zusenden',
    code: 'Code aus der E-Mail',
    confirm: 'Adresse bestätigen',
    other: 'Andere Adresse verwenden',
    remove: 'Keine Quittungen mehr senden',
  },
);

type Preferences = Schemas['PreferencesView'];

/** The row in the menu. Without the notification service there is none. */
export function ReceiptAddress() {
  const [known, setKnown] = useState<Preferences>();
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    get('/v1/preferences').then(setKnown, () => undefined);
  }, []);
  if (!known) return null;
  const { email, email_confirmed: isConfirmed } = known;
  return (
    <li>
      <button class="row" onClick={() => setOpen(true)}>
        <Icon name="mail" />
        <span>
          <strong>{t().title}</strong>
          <small>{!email ? t().none : isConfirmed ? email : t().unconfirmed(email)}</small>
        </span>
        <Icon name="next" size={20} />
      </button>
      {isOpen && <AddressDialog known={known} changed={setKnown} close={() => setOpen(false)} />}
    </li>
  );
}

function AddressDialog({ known, changed, close }: { known: Preferences; changed: (preferences: Preferences) => void; close: () => void }) {
  const [isOther, setOther] = useState(false);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const attempt = async (change: () => Promise<Preferences>) => {
    setBusy(true);
    setProblem(undefined);
    try {
      const preferences = await change();
      changed(preferences);
      setOther(false);
      if (preferences.email_confirmed || !preferences.email) close();
    } catch (error) {
      setProblem(problemText(error));
    }
    setBusy(false);
  };
  /** Another device can have changed the other preferences meanwhile. */
  const save = (email: string | null) =>
    attempt(async () => {
      const { email_confirmed: _, languages: __, ...current } = await get('/v1/preferences');
      return put('/v1/preferences', { ...current, email });
    });
  const needsCode = !!known.email && !known.email_confirmed && !isOther;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const text = String(new FormData(event.currentTarget as HTMLFormElement).get('text')).trim();
    void (needsCode ? attempt(() => post('/v1/preferences/confirm-email', { code: text.replace(/\D/g, '') })) : save(text));
  };
  return (
    <Dialog title={t().title} close={close}>
      <form onSubmit={submit} key={String(needsCode)}>
        {needsCode && <p class="hint">{t().unconfirmed(known.email!)}</p>}
        <label>
          {needsCode ? t().code : t().address}
          {needsCode ? (
            <input name="text" class="code" inputMode="numeric" autocomplete="one-time-code" required maxLength={7} />
          ) : (
            <input name="text" type="email" autocomplete="email" required defaultValue={known.email ?? ''} />
          )}
        </label>
        {problem && <p role="alert">{problem}</p>}
        <button class="main" disabled={isBusy}>
          {needsCode ? t().confirm : t().send}
        </button>
        {needsCode && (
          <button type="button" onClick={() => setOther(true)}>
            {t().other}
          </button>
        )}
        {known.email && (
          <button type="button" class="danger" disabled={isBusy} onClick={() => void save(null)}>
            {t().remove}
          </button>
        )}
      </form>
    </Dialog>
  );
}
