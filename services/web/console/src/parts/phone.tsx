/** Changes the phone number with which a rider or driver signs in, or takes it away because somebody else has it now (docs/operate/sign-in.md). */
import { useState } from 'preact/hooks';
import { ApiError, post, put } from '../../../shared/src/gateway/api';
import { isOfHouse } from '../people/fleets/me';
import { t } from '../locale/language';
import { Ask, Reason, textOf } from './ask';
import { say } from './notice';

interface Props {
  kind: 'riders' | 'drivers';
  id: string;
  /** The present number; empty if the account has none. */
  phone: string;
  /** Whom the dialog names. */
  name: string;
  changed: () => void;
  close: () => void;
}

export function ChangePhone({ kind, id, phone, name, changed, close }: Props) {
  const [isLost, setLost] = useState(false);
  const submit = async (fields: FormData) => {
    const body = { phone: isLost ? '' : textOf(fields, 'phone'), reason: textOf(fields, 'reason') };
    try {
      const now = await put(kind === 'riders' ? '/v1/operator/riders/{id}/phone' : '/v1/operator/drivers/{id}/phone', body, { id });
      changed();
      return now.phone ? t(`${name} now signs in with ${now.phone}.`, `${name} meldet sich jetzt mit ${now.phone} an.`) : t(`The account of ${name} no longer has a number.`, `Das Konto von ${name} hat jetzt keine Nummer.`);
    } catch (error) {
      const other = await ownerOf(body.phone, kind, error);
      if (!other) throw error;
      say(t(`Not changed: ${body.phone} belongs to another account.`, `Nicht geändert: ${body.phone} hat ein eigenes Konto.`), { href: `/console/${other}`, text: t('Open it', 'Öffnen') });
      return undefined;
    }
  };
  return (
    <Ask title={t(`Phone number of ${name}`, `Telefonnummer von ${name}`)} action={isLost ? t('Remove the number', 'Nummer entfernen') : t('Change the number', 'Nummer ändern')} submit={submit} close={close}>
      {phone && (
        <div role="group" aria-label={t('Type of change', 'Anlass')}>
          <label class="choice">
            <input type="radio" name="what" checked={!isLost} onChange={() => setLost(false)} /> {t('They have a new number', 'Neue Nummer')}
          </label>
          <label class="choice">
            <input type="radio" name="what" checked={isLost} onChange={() => setLost(true)} /> {t('The number belongs to someone else', 'Jemand anders hat sie jetzt')}
          </label>
        </div>
      )}
      {isLost ? (
        <p>
          {t('The number’s new owner gets a separate account. This one keeps its trips and balance. Nobody can sign in to it, and it receives no SMS, until you enter another number.', 'Wer die Nummer jetzt hat, bekommt ein eigenes Konto. Dieses behält seine Fahrten und sein Geld. Niemand kann sich daran anmelden, und es bekommt keine SMS, bis Sie eine andere Nummer eintragen.')}
        </p>
      ) : (
        <>
          <label>
            {t('New phone number', 'Neue Telefonnummer')}
            <input name="phone" type="tel" required autocomplete="off" placeholder={t('With or without country code', 'Mit oder ohne Landesvorwahl')} />
            <small class="hint">{t('Read it back to them: whoever has this number can access the account.', 'Lesen Sie sie noch einmal vor: Wer diese Nummer hat, kann das Konto öffnen.')}</small>
          </label>
          <p>{t('They are signed out on all devices and sign in with the new number, which receives all future messages.', 'Das Konto wird überall abgemeldet und meldet sich mit der neuen Nummer an. Sie bekommt ab jetzt alle Nachrichten.')}</p>
        </>
      )}
      <Reason name="reason" hint={t('Recorded in the audit log.', 'Er steht im Protokoll.')} />
    </Ask>
  );
}

/** The account that has the number, if this is why it was refused. Partner fleets do not learn it. */
async function ownerOf(phone: string, kind: string, error: unknown): Promise<string | undefined> {
  if (!(error instanceof ApiError) || error.reason !== 'PHONE_TAKEN' || !isOfHouse()) return undefined;
  const { accounts } = await post('/v1/operator/accounts/find', { phone });
  return accounts.find((name) => name.startsWith(kind));
}
