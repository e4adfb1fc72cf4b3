/** How the operator signs in: their passkeys, and recovery codes for a lost phone. */
import { useCallback, useEffect, useState } from 'preact/hooks';
import { get, post, put, remove, type Schemas } from '../../../shared/src/gateway/api';
import { deviceName } from '../../../shared/src/account/device';
import { dateLocale, t } from '../locale/language';
import { problemText } from '../locale/problems';
import { Ask, textOf } from '../parts/ask';
import { Loading } from '../parts/layout';

type Passkey = Schemas['PasskeyView'];

const day = () => new Intl.DateTimeFormat(dateLocale(), { dateStyle: 'medium' });
const date = (at: string | null | undefined) => (at ? day().format(new Date(at)) : t('never', 'nie'));

export function AccountPage() {
  const [problem, setProblem] = useState<string>();
  const attempt = useCallback(async (work: () => Promise<unknown>) => {
    setProblem(undefined);
    try {
      await work();
    } catch (error) {
      // The person has closed the browser's dialog.
      if (error instanceof DOMException && error.name === 'NotAllowedError') return;
      setProblem(problemText(error));
    }
  }, []);
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Your account', 'Ihr Konto')}</h1>
      </div>
      {problem && (
        <p class="note" role="alert">
          {problem}
        </p>
      )}
      <div class="columns">
        <Passkeys attempt={attempt} />
        <RecoveryCodes attempt={attempt} />
      </div>
    </main>
  );
}

interface Props {
  /** Does something, and shows why it has failed. */
  attempt: (work: () => Promise<unknown>) => Promise<void>;
}

function Passkeys({ attempt }: Props) {
  const [passkeys, setPasskeys] = useState<Passkey[]>();
  const load = useCallback(async () => setPasskeys((await get('/v1/operator/passkeys')).passkeys), []);
  useEffect(() => void attempt(load), [attempt, load]);
  const [dialog, setDialog] = useState<{ to: 'rename' | 'remove'; passkey: Passkey }>();
  const close = () => setDialog(undefined);
  const rename = async (fields: FormData) => {
    await put('/v1/operator/passkeys/{id}', { title: textOf(fields, 'title') }, { id: dialog!.passkey.id }).finally(load);
    return undefined;
  };
  const drop = async () => {
    await remove('/v1/operator/passkeys/{id}', { id: dialog!.passkey.id }).finally(load);
    return t(`The passkey ${dialog!.passkey.title} is removed.`, `Der Passkey ${dialog!.passkey.title} ist entfernt.`);
  };
  return (
    <section class="card part">
      <h2>{t('Passkeys', 'Passkeys')}</h2>
      <p class="note">{t('A passkey signs you in without an e-mail address, password or code.', 'Mit einem Passkey melden Sie sich ohne E-Mail-Adresse, Passwort und Code an.')}</p>
      {!passkeys && <Loading lines={2} />}
      <ul class="passkeys">
        {passkeys?.map((passkey) => (
          <li key={passkey.id}>
            <p>
              <strong>{passkey.title}</strong>
              <small class="hint">
                {t('Added', 'Hinzugefügt')} {date(passkey.created_at)}{t(', last used', ', zuletzt benutzt')} {date(passkey.last_used_at)}
              </small>
            </p>
            <button class="quiet" onClick={() => setDialog({ to: 'rename', passkey })} aria-label={t(`Rename ${passkey.title}`, `${passkey.title} umbenennen`)}>
              {t('Rename…', 'Umbenennen…')}
            </button>
            <button class="quiet" onClick={() => setDialog({ to: 'remove', passkey })} aria-label={t(`Remove ${passkey.title}`, `${passkey.title} entfernen`)}>
              {t('Remove…', 'Entfernen…')}
            </button>
          </li>
        ))}
      </ul>
      <button class="main" onClick={() => void attempt(() => addPasskey().then(load))}>
        {t('Add a passkey', 'Passkey hinzufügen')}
      </button>
      {dialog?.to === 'rename' && (
        <Ask title={t('Rename the passkey', 'Passkey umbenennen')} action={t('Rename', 'Umbenennen')} submit={rename} close={close}>
          <label>
            {t('Name', 'Name')}
            <input name="title" required maxLength={60} autocomplete="off" defaultValue={dialog.passkey.title} />
          </label>
        </Ask>
      )}
      {dialog?.to === 'remove' && (
        <Ask title={t(`Remove the passkey ${dialog.passkey.title}`, `Passkey ${dialog.passkey.title} entfernen`)} action={t('Remove', 'Entfernen')} submit={drop} close={close}>
          <p>{t('You can no longer sign in with it. The device itself keeps it until you delete it there.', 'Sie können sich damit nicht mehr anmelden. Das Gerät selbst behält ihn, bis Sie ihn dort löschen.')}</p>
        </Ask>
      )}
    </section>
  );
}

async function addPasskey(): Promise<void> {
  const { options } = await post('/v1/operator/passkeys/options', undefined);
  const publicKey = PublicKeyCredential.parseCreationOptionsFromJSON(options as unknown as PublicKeyCredentialCreationOptionsJSON);
  const credential = (await navigator.credentials.create({ publicKey })) as PublicKeyCredential;
  await post('/v1/operator/passkeys', { title: deviceName(), credential: credential.toJSON() as Record<string, unknown> });
}

function RecoveryCodes({ attempt }: Props) {
  const [unused, setUnused] = useState<number>();
  const [codes, setCodes] = useState<string[]>();
  const [isAsking, setAsking] = useState(false);
  const load = useCallback(async () => setUnused((await get('/v1/operator/recovery-codes')).unused), []);
  useEffect(() => void attempt(load), [attempt, load]);
  const create = async () => {
    setCodes((await post('/v1/operator/recovery-codes', undefined)).codes);
    await load();
    return undefined;
  };
  return (
    <section class="card part">
      <h2>{t('Recovery codes', 'Ersatzcodes')}</h2>
      <p class="note">
        {t('If you lose your phone, sign in with a recovery code instead of an authenticator code. Each can be used once.', 'Wenn Sie Ihr Telefon verlieren, melden Sie sich mit einem Ersatzcode statt mit dem Code Ihrer Authenticator-App an. Jeder gilt einmal.')}
        {unused !== undefined && t(` You have ${unused} left.`, ` Sie haben noch ${unused}.`)}
      </p>
      {codes && (
        <div class="note" role="status">
          <p>{t('Store these codes in a safe place. They are never shown again.', 'Bewahren Sie diese Codes sicher auf. Sie werden nie wieder gezeigt.')}</p>
          <ul>
            {codes.map((code) => (
              <li key={code} class="id">
                {code}
              </li>
            ))}
          </ul>
        </div>
      )}
      <button class="main" onClick={() => (unused ? setAsking(true) : void attempt(create))}>
        {t('Generate recovery codes', 'Ersatzcodes erstellen')}
      </button>
      {isAsking && (
        <Ask title={t('Generate new recovery codes', 'Neue Ersatzcodes erstellen')} action={t('Generate new codes', 'Neue Codes erstellen')} submit={create} close={() => setAsking(false)}>
          <p>{t('They replace the', 'Sie ersetzen die')} {unused} {t('codes that you still have.', 'Codes, die Sie noch haben.')}</p>
        </Ask>
      )}
    </section>
  );
}
