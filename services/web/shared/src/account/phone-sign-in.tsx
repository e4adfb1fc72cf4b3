/** Signing in with a phone number and the code that is sent to it. The first sign-in creates the account. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { loadAccount, otherRole, type AppRole } from './account';
import { FLEET_NAME, LOGO } from '../page/brand';
import { ApiError, post } from '../gateway/api';
import { deviceName, installation } from './device';
import { persistently } from '../gateway/persistent';
import { problemText } from '../locale/problems';
import { sessionEnded } from '../gateway/session';
import { LanguageChoice } from '../locale/language-choice';
import { TestCode } from './test-code';
import { texts } from '../locale/texts';

/** The country codes of some regions in which national numbers begin with a 0. */
const COUNTRY_CODES: Record<string, string> = {
  GB: '44', IE: '353', DE: '49', AT: '43', CH: '41', FR: '33', BE: '32', NL: '31', SE: '46', FI: '358', AU: '61', NZ: '64', IN: '91', ZA: '27',
  KE: '254', NG: '234',
};
const CODE_LENGTH = 6;
/** People whose code has not arrived can request another one after this time. */
const AGAIN_AFTER_S = 30;

const t = texts(
  {
    phone: 'Your phone number',
    phoneHint: 'We will send you a code by SMS.',
    next: 'Continue',
    title: 'Enter the code',
    sentTo: (phone: string) => `We have sent it to ${phone}.`,
    code: 'Code of six digits',
    again: 'Send another code',
    againIn: (s: number) => `Send another code in ${s} s`,
    sentAgain: 'We have sent another code.',
    change: 'Change the number',
    countryCode: 'This number is incomplete. Begin with the country code, such as +1 or +49.',
    otherRole: 'Someone is signed in to another of our apps in this browser. Signing in here will sign them out.',
  },
  {
    phone: 'Ihre Telefonnummer',
    phoneHint: 'Wir senden Ihnen einen Code per SMS.',
    next: 'Weiter',
    title: 'Code eingeben',
    sentTo: (phone) => `Wir haben ihn an ${phone} gesendet.`,
    code: 'Code mit sechs Ziffern',
    again: 'Neuen Code senden',
    againIn: (s) => `Neuen Code senden in ${s} s`,
    sentAgain: 'Wir haben einen neuen Code gesendet.',
    change: 'Nummer ändern',
    countryCode: 'Diese Nummer ist nicht vollständig. Beginnen Sie mit der Landesvorwahl, zum Beispiel +49 oder +43.',
    otherRole: 'In diesem Browser ist jemand in einer anderen unserer Apps angemeldet. Wenn Sie sich hier anmelden, wird die Person dort abgemeldet.',
  },
);

/** A national number with the country code of this browser's region; nothing for other numbers and regions. */
function inOwnRegion(typed: string): string | undefined {
  const language = (tag: string | undefined) => tag?.split('-')[0];
  // Browsers in other languages add `en-US`, which does not say where the person is.
  const own = navigator.languages.filter((tag) => language(tag) === language(navigator.languages[0]));
  const region = own.map((tag) => tag.split('-')[1]?.toUpperCase()).find((found) => found && found in COUNTRY_CODES);
  const national = /^0([1-9]\d+)$/.exec(typed.replace(/[\s().\-/]/g, ''))?.[1];
  return region && national ? `+${COUNTRY_CODES[region]}${national}` : undefined;
}

const isPhoneInvalid = (error: unknown) => error instanceof ApiError && error.reason === 'PHONE_INVALID';

/**
 * Sends a code, and returns the number with its country code. The gateway reads a national number by the country of its cities. The
 * browser's region counts only if it cannot, because many browsers are set to another region than that of their owner.
 */
export async function sendCode(typed: string, fields: { role: AppRole; installation?: ReturnType<typeof installation> }): Promise<string> {
  const send = async (phone: string) => (await post('/v1/sign-in/code', { phone, ...fields })).phone;
  return send(typed.trim()).catch((error: unknown) => {
    const guess = isPhoneInvalid(error) && inOwnRegion(typed);
    if (!guess) throw error;
    return send(guess);
  });
}

export function PhoneSignIn({ app: role, title }: { app: AppRole; title: string }) {
  const [phone, setPhone] = useState<string>();
  return (
    <main class="sign-in">
      <LanguageChoice />
      <p class="brand" translate={false}>
        <img class="brand-mark" src={LOGO} alt="" />
        {FLEET_NAME}
      </p>
      {phone ? (
        <CodeForm app={role} phone={phone} change={() => setPhone(undefined)} />
      ) : (
        <PhoneForm app={role} title={title} next={setPhone} />
      )}
    </main>
  );
}

function PhoneForm({ app: role, title, next }: { app: AppRole; title: string; next: (phone: string) => void }) {
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const typed = String(new FormData(event.currentTarget as HTMLFormElement).get('phone'));
    setBusy(true);
    setProblem(undefined);
    try {
      next(await sendCode(typed, { role, installation: installation() }));
    } catch (error) {
      setProblem(isPhoneInvalid(error) ? t().countryCode : problemText(error));
      setBusy(false);
    }
  };
  return (
    <form onSubmit={submit}>
      <h1>{title}</h1>
      {otherRole.value && <p class="hint">{t().otherRole}</p>}
      <label>
        {t().phone}
        <input
          name="phone"
          type="tel"
          autocomplete="tel"
          required
          aria-describedby="phone-hint"
          aria-invalid={!!problem}
        />
      </label>
      <p id="phone-hint" class="hint">
        {t().phoneHint}
      </p>
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy}>
        {t().next}
      </button>
    </form>
  );
}

function CodeForm({ app: role, phone, change }: { app: AppRole; phone: string; change: () => void }) {
  const [problem, setProblem] = useState<string>();
  const [note, setNote] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const [wait, setWait] = useState(AGAIN_AFTER_S);
  const [sent, setSent] = useState(0);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  useEffect(() => {
    if (wait === 0) return;
    const timer = setTimeout(() => setWait(wait - 1), 1000);
    return () => clearTimeout(timer);
  }, [wait]);

  const signIn = async (code: string) => {
    setBusy(true);
    setProblem(undefined);
    try {
      // A token of another role in this tab would be used instead of the new session.
      sessionEnded();
      await post('/v1/sign-in', { phone, role, code, device: deviceName(), installation: installation() });
      // The code is used up, so it cannot be entered again.
      await persistently(() => loadAccount(role));
    } catch (error) {
      setProblem(problemText(error));
      setBusy(false);
      input.current?.select();
    }
  };
  const enter = (code: string) => {
    input.current?.setRangeText(code, 0, CODE_LENGTH + 1);
    if (!isBusy) void signIn(code);
  };
  const sendAgain = async () => {
    setProblem(undefined);
    setWait(AGAIN_AFTER_S);
    await post('/v1/sign-in/code', { phone, role, installation: installation() }).then(
      () => {
        setNote(t().sentAgain);
        setSent((count) => count + 1);
      },
      (error) => setProblem(problemText(error)),
    );
  };
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        void signIn(input.current!.value.replace(/\D/g, ''));
      }}
    >
      <h1>{t().title}</h1>
      <p class="hint">{t().sentTo(phone)}</p>
      <label>
        <span class="unseen">{t().code}</span>
        <input
          ref={input}
          class="code"
          name="code"
          inputMode="numeric"
          autocomplete="one-time-code"
          required
          maxLength={CODE_LENGTH + 1}
          readOnly={isBusy}
          aria-invalid={!!problem}
          onInput={(event) => {
            const digits = event.currentTarget.value.replace(/\D/g, '');
            if (digits.length === CODE_LENGTH) void signIn(digits);
          }}
        />
      </label>
      {problem && <p role="alert">{problem}</p>}
      <TestCode key={sent} phone={phone} enter={enter} />
      <p role="status" class="hint">
        {note}
      </p>
      <button class="main" disabled={isBusy}>
        {t().next}
      </button>
      <button type="button" class="quiet" disabled={wait > 0} onClick={sendAgain}>
        {wait > 0 ? t().againIn(wait) : t().again}
      </button>
      <button type="button" class="quiet" onClick={change}>
        {t().change}
      </button>
    </form>
  );
}
