/** Changes the phone number with which a rider or driver signs in, or takes it away because somebody else has it now (docs/sign-in.md). */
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
      return now.phone ? t(`${name} signs in with ${now.phone} now.`, `${name} meldet sich jetzt mit ${now.phone} an.`) : t(`The account of ${name} has no number now.`, `Das Konto von ${name} hat jetzt keine Nummer.`);
    } catch (error) {
      const other = await ownerOf(body.phone, kind, error);
      if (!other) throw error;
      say(t(`Not changed: ${body.phone} has an account of its own.`, `Nicht geändert: ${body.phone} hat ein eigenes Konto.`), { href: `/console/${other}`, text: t('Open it', 'Öffnen') });
      return undefined;
    }
  };
  return (
    <Ask title={t(`Phone number of ${name}`, `Telefonnummer von ${name}`)} action={isLost ? t('Take the number away', 'Nummer entfernen') : t('Change the number', 'Nummer ändern')} submit={submit} close={close}>
      {phone && (
        <div role="group" aria-label={t('What has happened', 'Was passiert ist')}>
          <label class="choice">
            <input type="radio" name="what" checked={!isLost} onChange={() => setLost(false)} /> {t('They have a new number', 'Neue Nummer')}
          </label>
          <label class="choice">
            <input type="radio" name="what" checked={isLost} onChange={() => setLost(true)} /> {t('Somebody else has it now', 'Jemand anders hat sie jetzt')}
          </label>
        </div>
      )}
      {isLost ? (
        <p>
          {t('Whoever has the number now gets an account of their own. This one keeps its trips and money. Nobody can sign in to it, and it gets no text messages, until you enter another number.', 'Wer die Nummer jetzt hat, bekommt ein eigenes Konto. Dieses behält seine Fahrten und sein Geld. Niemand kann sich daran anmelden, und es bekommt keine SMS, bis Sie eine andere Nummer eintragen.')}
        </p>
      ) : (
        <>
          <label>
            {t('New phone number', 'Neue Telefonnummer')}
            <input name="phone" type="tel" required autocomplete="off" placeholder={t('With or without country code', 'Mit oder ohne Landesvorwahl')} />
            <small class="hint">{t('Read it back to them: who has this number can open the account.', 'Lesen Sie sie noch einmal vor: Wer diese Nummer hat, kann das Konto öffnen.')}</small>
          </label>
          <p>{t('They are signed out everywhere, and sign in with the new number. It gets all messages from now on.', 'Das Konto wird überall abgemeldet und meldet sich mit der neuen Nummer an. Sie bekommt ab jetzt alle Nachrichten.')}</p>
        </>
      )}
      <Reason name="reason" hint={t('The audit log has it.', 'Er steht im Protokoll.')} />
    </Ask>
  );
}

/** The account that has the number, if this is why it was refused. Partner fleets do not learn it. */
async function ownerOf(phone: string, kind: string, error: unknown): Promise<string | undefined> {
  if (!(error instanceof ApiError) || error.reason !== 'PHONE_TAKEN' || !isOfHouse()) return undefined;
  const { accounts } = await post('/v1/operator/accounts/find', { phone });
  return accounts.find((name) => name.startsWith(kind));
}
