/** Somebody has a new phone number. They confirm it with a code that is sent to it, and then sign in with it (docs/operate/sign-in.md). */
import { useState } from 'preact/hooks';
import { account, loadAccount, type AppRole } from './account';
import { put } from '../gateway/api';
import { sendCode } from './phone-sign-in';
import { problemText } from '../locale/problems';
import { texts } from '../locale/texts';

const t = texts(
  {
    title: 'Phone number',
    open: 'I have a new number',
    phone: 'New phone number',
    hint: 'You then sign in with the new number and get all messages there. You are signed out on your other devices.',
    send: 'Send a code to the new number',
    code: (phone: string) => `Code that we have sent to ${phone}`,
    confirm: 'Change my number',
    back: 'Back',
    done: (phone: string) => `Your number is ${phone}.`,
  },
  {
    title: 'Telefonnummer',
    open: 'Ich habe eine neue Nummer',
    phone: 'Neue Telefonnummer',
    hint: 'Sie melden sich dann mit der neuen Nummer an und erhalten alle Nachrichten dort. Auf Ihren anderen Geräten werden Sie abgemeldet.',
    send: 'Code an die neue Nummer senden',
    code: (phone) => `Code, den wir an ${phone} gesendet haben`,
    confirm: 'Meine Nummer ändern',
    back: 'Zurück',
    done: (phone) => `Ihre Nummer ist ${phone}.`,
  },
);

/** What the person does at the moment: nothing, typing the number, typing the code for this number, or reading that it is done. */
type Step = 'closed' | 'number' | { codeFor: string } | 'done';

export function OwnPhone({ app: role }: { app: AppRole }) {
  const [step, setStep] = useState<Step>('closed');
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const known = account.value?.phone;
  // People whose account comes from another sign-in service have no phone number here.
  if (!known) return null;
  const show = (next: Step) => {
    setProblem(undefined);
    setStep(next);
  };
  const submit = (next: (typed: string) => Promise<Step>) => (event: SubmitEvent) => {
    event.preventDefault();
    setBusy(true);
    setProblem(undefined);
    next(String(new FormData(event.currentTarget as HTMLFormElement).get('typed')))
      .then(setStep, (error: unknown) => setProblem(problemText(error)))
      .finally(() => setBusy(false));
  };
  const send = async (typed: string): Promise<Step> => ({ codeFor: await sendCode(typed, { role }) });
  const change = (phone: string) => async (typed: string): Promise<Step> => {
    await put('/v1/account/phone', { phone, code: typed.replace(/\D/g, '') });
    await loadAccount(role);
    return 'done';
  };
  const back = (
    <button type="button" class="quiet" disabled={isBusy} onClick={() => show('closed')}>
      {t().back}
    </button>
  );
  return (
    <section class="own-data" aria-labelledby="own-phone">
      <h2 id="own-phone">{t().title}</h2>
      <p role="status">{step === 'done' ? t().done(known) : known}</p>
      {problem && <p role="alert">{problem}</p>}
      {(step === 'closed' || step === 'done') && <button onClick={() => show('number')}>{t().open}</button>}
      {step === 'number' && (
        <form key="number" onSubmit={submit(send)}>
          <label>
            {t().phone}
            <input name="typed" type="tel" autocomplete="tel" required aria-describedby="own-phone-hint" />
          </label>
          <p id="own-phone-hint" class="hint">
            {t().hint}
          </p>
          <button class="main" disabled={isBusy}>
            {t().send}
          </button>
          {back}
        </form>
      )}
      {typeof step === 'object' && (
        <form key="code" onSubmit={submit(change(step.codeFor))}>
          <label>
            {t().code(step.codeFor)}
            <input name="typed" class="code" inputMode="numeric" autocomplete="one-time-code" required maxLength={7} />
          </label>
          <button class="main" disabled={isBusy}>
            {t().confirm}
          </button>
          {back}
        </form>
      )}
    </section>
  );
}
