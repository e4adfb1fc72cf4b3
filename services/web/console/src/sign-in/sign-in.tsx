/** Signing in: with a passkey, with a password and a code, or at the company's own sign-in service. */
import { useEffect, useState } from 'preact/hooks';
import { get, post } from '../../../shared/src/gateway/api';
import { deviceName } from '../../../shared/src/account/device';
import { session } from '../../../shared/src/gateway/session';
import { t } from '../locale/language';
import { LanguageMenu } from '../frame/language-menu';
import { problemText } from '../locale/problems';
import { TestSignIn } from './test-city';
import logo from '../frame/hexagon.svg';

export function SignIn() {
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const [other, setOther] = useState<string | null>();
  useEffect(() => {
    get('/v1/operator/sign-in/options').then(
      (options) => setOther(options.single_sign_on),
      () => undefined,
    );
  }, []);
  const attempt = (signIn: () => Promise<unknown>) => async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setProblem(undefined);
    try {
      await signIn();
      session.value = 'open';
    } catch (error) {
      // The person has closed the browser's dialog.
      const isCancelled = error instanceof DOMException && error.name === 'NotAllowedError';
      if (!isCancelled) setProblem(problemText(error));
      setBusy(false);
    }
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={(event) => void attempt(() => withPassword(event.currentTarget))(event)}>
        <img src={logo} alt="" width="44" height="44" />
        <h1>{t('Sign in to hexcab', 'Bei hexcab anmelden')}</h1>
        <TestSignIn />
        <label>
          {t('E-mail', 'E-Mail')}
          <input name="email" type="email" autocomplete="username" required />
        </label>
        <label>
          {t('Password', 'Passwort')}
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        <label>
          {t('Authenticator or recovery code', 'Code der Authenticator-App, oder ein Ersatzcode')}
          <input name="code" autocomplete="one-time-code" required />
        </label>
        {problem && <p role="alert">{problem}</p>}
        <button class="main" disabled={isBusy}>
          {t('Sign in', 'Anmelden')}
        </button>
        <button type="button" disabled={isBusy} onClick={(event) => void attempt(withPasskey)(event)}>
          {t('Use a passkey', 'Passkey benutzen')}
        </button>
        {other && (
          <a class="button" href="/v1/operator/sign-in/single-sign-on">
            {other}
          </a>
        )}
        <LanguageMenu />
      </form>
    </main>
  );
}

async function withPassword(form: HTMLFormElement): Promise<void> {
  const fields = new FormData(form);
  const text = (name: string) => String(fields.get(name));
  const code = text('code').replaceAll(' ', '');
  await post('/v1/operator/sign-in', { email: text('email').trim(), password: text('password'), code, device: deviceName() });
}

async function withPasskey(): Promise<void> {
  const { options } = await post('/v1/operator/sign-in/passkey/options', undefined);
  const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(options as unknown as PublicKeyCredentialRequestOptionsJSON);
  const credential = (await navigator.credentials.get({ publicKey })) as PublicKeyCredential;
  await post('/v1/operator/sign-in/passkey', { credential: credential.toJSON() as Record<string, unknown>, device: deviceName() });
}
