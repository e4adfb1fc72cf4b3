/** Sets up the account of an operator who has opened a one-time link. Its secret is in the address after `#`. */
import { useEffect, useState } from 'preact/hooks';
import { open } from '../../../shared/src/page/address';
import { ApiError, post, type Schemas } from '../../../shared/src/gateway/api';
import { deviceName } from '../../../shared/src/account/device';
import { session } from '../../../shared/src/gateway/session';
import { t } from '../locale/language';
import { lazy } from '../parts/lazy';
import { problemText } from '../locale/problems';
import logo from '../frame/hexagon.svg';

const QrCode = lazy(async () => (await import('../../../shared/src/page/qr-code')).QrCode, true);

const link = location.hash.slice(1);

export function SetUp() {
  const [opened, setOpened] = useState<Schemas['OpenedLinkView']>();
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    post('/v1/operator/link', { link }).then(setOpened, (error: ApiError) => setProblem(problemText(error)));
  }, []);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '');
    setBusy(true);
    setProblem(undefined);
    try {
      const code = text('code').replaceAll(' ', '');
      await post('/v1/operator/set-up', { link, email: text('email').trim(), password: text('password'), code, device: deviceName() });
      session.value = 'open';
      open('/console/');
    } catch (error) {
      setProblem(problemText(error));
      setBusy(false);
    }
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={submit}>
        <img src={logo} alt="" width="44" height="44" />
        <h1>{t('Set up your account', 'Konto einrichten')}</h1>
        {opened && (
          <>
            <label>
              {t('E-mail', 'E-Mail')}
              <input name="email" type="email" autocomplete="username" required readOnly={!!opened.email} value={opened.email ?? undefined} />
            </label>
            <label>
              {t('New password', 'Neues Passwort')}
              <input name="password" type="password" autocomplete="new-password" minLength={10} required />
            </label>
            <p>{t('Scan this code with an authenticator app on your phone.', 'Scannen Sie diesen Code mit einer Authenticator-App auf Ihrem Telefon.')}</p>
            <QrCode text={opened.totp_uri} label={t('QR code for the authenticator app', 'QR-Code für die Authenticator-App')} />
            <details>
              <summary>{t('I cannot scan it', 'Ich kann ihn nicht scannen')}</summary>
              <p>
                {t('Add this key to an authenticator app:', 'Fügen Sie diesen Schlüssel einer Authenticator-App hinzu:')}
                <span class="id key" translate={false}>
                  {opened.totp_secret.match(/.{1,4}/g)?.join(' ')}
                </span>
              </p>
              <a class="button" href={opened.totp_uri}>
                {t('Open the app on this device', 'App auf diesem Gerät öffnen')}
              </a>
            </details>
            <label>
              {t('Code from the app', 'Der Code, den die App zeigt')}
              <input name="code" inputMode="numeric" autocomplete="one-time-code" required />
            </label>
          </>
        )}
        {problem && <p role="alert">{problem}</p>}
        {opened ? (
          <button class="main" disabled={isBusy}>
            {t('Create the account', 'Konto erstellen')}
          </button>
        ) : (
          <a class="button" href="/console/">
            {t('Sign in', 'Anmelden')}
          </a>
        )}
      </form>
    </main>
  );
}
