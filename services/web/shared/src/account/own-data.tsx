/** What people do with their own data: they download it, or delete their account, which they confirm with a code (docs/operate/privacy.md). */
import { useState } from 'preact/hooks';
import { account, type AppRole } from './account';
import { ApiError, download, post } from '../gateway/api';
import { leave } from './leave';
import { problemText } from '../locale/problems';
import { texts } from '../locale/texts';

const t = texts(
  {
    title: 'Your data',
    download: 'Download my data',
    open: 'Delete my account',
    text: 'Your trips, cards and messages are permanently removed from your account. Receipts required by law are kept without your name.',
    send: 'Send me a code to confirm it',
    code: (phone: string) => `Code that we have sent to ${phone}`,
    confirm: 'Permanently delete my account',
    keep: 'Keep my account',
    TRIP_OPEN: 'You have an active or scheduled trip. Finish or cancel it first.',
    PAYMENT_OPEN: 'The payment for your last trip is still processing. Try again in a few minutes.',
    DEBT_UNPAID: 'Pay your outstanding balance first.',
    PAYOUT_DUE: 'We still owe you money. Try again after the next payout.',
    EXPORTS_LIMITED: 'You have downloaded your data three times today. Try again tomorrow.',
  },
  {
    title: 'Ihre Daten',
    download: 'Meine Daten herunterladen',
    open: 'Mein Konto löschen',
    text: 'Ihre Fahrten, Karten und Nachrichten werden für immer aus Ihrem Konto entfernt. Belege, die das Gesetz verlangt, bleiben ohne Ihren Namen.',
    send: 'Code zum Bestätigen senden',
    code: (phone) => `Code, den wir an ${phone} gesendet haben`,
    confirm: 'Mein Konto für immer löschen',
    keep: 'Konto behalten',
    TRIP_OPEN: 'Sie haben noch eine Fahrt. Beenden oder stornieren Sie sie zuerst, auch eine vorbestellte.',
    PAYMENT_OPEN: 'Die Zahlung Ihrer letzten Fahrt ist noch nicht fertig. Versuchen Sie es in einigen Minuten noch einmal.',
    DEBT_UNPAID: 'Bezahlen Sie zuerst den offenen Betrag.',
    PAYOUT_DUE: 'Sie haben noch ein Guthaben. Versuchen Sie es nach der nächsten Auszahlung noch einmal.',
    EXPORTS_LIMITED: 'Sie haben Ihre Daten heute dreimal heruntergeladen. Versuchen Sie es morgen noch einmal.',
  },
);

function explain(error: unknown): string {
  const known = error instanceof ApiError ? Object.entries(t()).find(([reason]) => reason === error.reason)?.[1] : undefined;
  return typeof known === 'string' ? known : problemText(error);
}

export function OwnData({ app: role }: { app: AppRole }) {
  const [step, setStep] = useState<'closed' | 'asked' | 'sent'>('closed');
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const phone = account.value?.phone;
  const run = (action: () => Promise<unknown>) => {
    setBusy(true);
    setProblem(undefined);
    action()
      .catch((error: unknown) => setProblem(explain(error)))
      .finally(() => setBusy(false));
  };
  const send = async () => {
    await post('/v1/sign-in/code', { phone: phone!, role });
    setStep('sent');
  };
  const erase = (event: SubmitEvent) => {
    event.preventDefault();
    const code = String(new FormData(event.currentTarget as HTMLFormElement).get('code')).replace(/\D/g, '');
    run(async () => {
      await post('/v1/account/erase', { code });
      await leave();
    });
  };
  return (
    <section class="own-data" aria-labelledby="own-data">
      <h2 id="own-data">{t().title}</h2>
      {problem && <p role="alert">{problem}</p>}
      {step === 'closed' && (
        <button disabled={isBusy} onClick={() => run(() => download('GET', '/v1/account/export', 'hexcab.json'))}>
          {t().download}
        </button>
      )}
      {/* People whose account comes from another sign-in service have no phone number here. */}
      {step === 'closed' && phone && (
        <button class="quiet" onClick={() => setStep('asked')}>
          {t().open}
        </button>
      )}
      {step !== 'closed' && <p>{t().text}</p>}
      {step === 'asked' && (
        <button class="danger" disabled={isBusy} onClick={() => run(send)}>
          {t().send}
        </button>
      )}
      {step === 'sent' && (
        <form onSubmit={erase}>
          <label>
            {t().code(phone!)}
            <input name="code" class="code" inputMode="numeric" autocomplete="one-time-code" required maxLength={7} />
          </label>
          <button class="danger" disabled={isBusy}>
            {t().confirm}
          </button>
        </form>
      )}
      {step !== 'closed' && (
        <button disabled={isBusy} onClick={() => setStep('closed')}>
          {t().keep}
        </button>
      )}
    </section>
  );
}
