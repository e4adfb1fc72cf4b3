/** Who a driver is: their name and phone beside their face. */
import { useState } from 'preact/hooks';
import { clockTime } from '../../../../shared/src/locale/format';
import { FACE } from '../../../../shared/src/photos/subject';
import { isOfHouse, may } from '../fleets/me';
import type { LiveCity } from '../../live/feed';
import { Ask, textOf } from '../../parts/ask';
import { ChangePhone } from '../../parts/phone';
import { t } from '../../locale/language';
import { dayIn, nameOf, type Driver } from './fleet';
import { useFleetNames } from './fleet-names';
import { Photos } from './photos/photos';
import { submitFor } from './submit';

export function Person({ driver, city, changed }: { driver: Driver; city: LiveCity; changed: () => void }) {
  const [dialog, setDialog] = useState<'name' | 'phone'>();
  const close = () => setDialog(undefined);
  const { id, phone, fleet, new_name: newName, created_at: appliedAt } = driver;
  const fleetName = useFleetNames(!!fleet && isOfHouse());
  const applied = appliedAt && clockTime(appliedAt, city.city.time_zone, 'date');
  return (
    <ul class="submissions">
      <li>
        <div class="submission">
          {newName && (
            <p>
              <b translate={false}>{`${newName.first_name} ${newName.last_name ?? ''}`}</b> <span class="badge new">{t('New name', 'Neuer Name')}</span>
            </p>
          )}
          <p>{phone ? <a href={`tel:${phone}`}>{phone}</a> : t('No phone number: it belongs to someone else now', 'Keine Telefonnummer: Jemand anders hat sie jetzt')}</p>
          {fleet && isOfHouse() && <small>{t(`Drives for ${fleetName(fleet)}`, `Fährt für ${fleetName(fleet)}`)}</small>}
          {applied && <small>{t(`Applied: ${applied}`, `Beworben: ${applied}`)}</small>}
          {may('drivers:write') && (
            <p class="submission-actions">
              {driver.first_name && (
                <button class="quiet" onClick={() => setDialog('name')}>
                  {t('Change the name…', 'Name ändern…')}
                </button>
              )}
              <button class="quiet" onClick={() => setDialog('phone')}>
                {t('Change the phone number…', 'Telefonnummer ändern…')}
              </button>
            </p>
          )}
        </div>
        {driver.state !== 'NEW' && <Photos driver={driver} subjects={[FACE]} today={dayIn(city)} changed={changed} />}
        {dialog === 'name' && <ChangeName driver={driver} changed={changed} close={close} />}
        {dialog === 'phone' && <ChangePhone kind="drivers" id={id} phone={phone} name={nameOf(driver)} changed={changed} close={close} />}
      </li>
    </ul>
  );
}

function ChangeName({ driver, changed, close }: { driver: Driver; changed: () => void; close: () => void }) {
  const submit = (fields: FormData) =>
    submitFor(driver, { first_name: textOf(fields, 'first'), last_name: textOf(fields, 'last') }).finally(changed);
  return (
    <Ask title={t(`Name of ${nameOf(driver)}`, `Name von ${nameOf(driver)}`)} action={t('Save', 'Speichern')} submit={submit} close={close}>
      <label>
        {t('First name', 'Vorname')}
        <input name="first" required maxLength={60} autocomplete="off" defaultValue={driver.first_name ?? ''} />
        <small class="hint">{t('Shown to riders.', 'Fahrgäste sehen ihn.')}</small>
      </label>
      <label>
        {t('Last name', 'Nachname')}
        <input name="last" maxLength={60} autocomplete="off" defaultValue={driver.last_name ?? ''} />
      </label>
    </Ask>
  );
}
