/** The form for one new driver. Their page then takes the vehicle and the documents. */
import { post } from '../../../../shared/src/gateway/api';
import { open } from '../../../../shared/src/page/address';
import { t } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';
import { TextField } from '../customers/text-field';

export function AddDriver({ city, close }: { city: string; close: () => void }) {
  const submit = async (fields: FormData) => {
    const person = { phone: textOf(fields, 'phone'), first_name: textOf(fields, 'first_name'), last_name: textOf(fields, 'last_name') };
    const { drivers } = await post('/v1/operator/drivers', { city, dry_run: false, drivers: [person] });
    const { driver, created, problem } = drivers[0]!;
    if (!driver) throw new Error(problem ?? '');
    open(`/console/drivers/${driver.id}`);
    return created
      ? t(`${person.first_name} is added. Enter their vehicle and documents now.`, `${person.first_name} ist angelegt. Tragen Sie jetzt Fahrzeug und Dokumente ein.`)
      : t('A driver with this number already exists.', 'Ein Fahrer mit dieser Nummer ist schon angelegt.');
  };
  return (
    <Ask title={t('Add a driver', 'Fahrer anlegen')} action={t('Add', 'Anlegen')} submit={submit} close={close}>
      <TextField name="first_name" label={t('First name', 'Vorname')} required />
      <TextField name="last_name" label={t('Last name (optional)', 'Nachname (optional)')} />
      <TextField name="phone" label={t('Mobile number', 'Mobilnummer')} required maxLength={40} hint={t('The driver signs in with it.', 'Damit meldet sich der Fahrer an.')} />
    </Ask>
  );
}
