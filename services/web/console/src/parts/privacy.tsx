/** Exports or erases what hexcab has about a rider or driver, when they ask for it. */
import { useState } from 'preact/hooks';
import { open } from '../../../shared/src/page/address';
import { download, post } from '../../../shared/src/gateway/api';
import { t } from '../locale/language';
import { Ask } from './ask';

interface Props {
  kind: 'riders' | 'drivers';
  id: string;
}

export function Privacy({ kind, id }: Props) {
  const [dialog, setDialog] = useState<'export' | 'erase'>();
  const close = () => setDialog(undefined);
  const save = async () => {
    await download('POST', kind === 'riders' ? '/v1/operator/riders/{id}/export' : '/v1/operator/drivers/{id}/export', `${id}.json`, { id });
    return t('The file is in the downloads of this browser. Send it to the person, and delete it here.', 'Die Datei ist in den Downloads dieses Browsers. Senden Sie sie der Person, und löschen Sie sie hier.');
  };
  const erase = async () => {
    await post(kind === 'riders' ? '/v1/operator/riders/{id}/erase' : '/v1/operator/drivers/{id}/erase', undefined, { id });
    open(`/console/${kind}`);
    return t('Account erased. Its data is deleted within a few minutes.', 'Das Konto ist gelöscht. Die Dienste löschen ihre Daten in einigen Minuten.');
  };
  return (
    <p class="privacy">
      <button onClick={() => setDialog('export')}>{t('Export their data…', 'Daten exportieren…')}</button>
      <button onClick={() => setDialog('erase')}>{t('Erase the account…', 'Konto löschen…')}</button>
      {dialog === 'export' && (
        <Ask title={t('Export all personal data', 'Alles über diese Person exportieren')} action={t('Save the file', 'Datei speichern')} submit={save} close={close}>
          <p>{t('The file contains their trips, payments, locations and devices. Give it only to that person.', 'Die Datei enthält Fahrten, Zahlungen, Positionen und Geräte. Geben Sie sie nur der Person selbst.')}</p>
        </Ask>
      )}
      {dialog === 'erase' && (
        <Ask title={t('Permanently erase this account', 'Dieses Konto endgültig löschen')} action={t('Erase permanently', 'Endgültig löschen')} submit={erase} close={close}>
          <p role="alert">{t('This cannot be undone. Their profile, places, messages and devices are deleted. Amounts stay in the ledger without their name.', 'Das kann nicht rückgängig gemacht werden. Profil, Orte, Nachrichten und Geräte werden gelöscht. Beträge bleiben im Hauptbuch, ohne die Person.')}</p>
          <label class="choice">
            <input type="checkbox" required /> {t('The person requested this, and I have verified their identity', 'Die Person hat darum gebeten, und ich habe geprüft, wer sie ist')}
          </label>
        </Ask>
      )}
    </p>
  );
}
