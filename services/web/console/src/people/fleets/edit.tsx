/** The dialogs with which the house adds a partner fleet, and invites its operators. */
import { post, put, type Schemas } from '../../../../shared/src/gateway/api';
import { Ask, textOf } from '../../parts/ask';
import { t } from '../../locale/language';
import { RoleChoice, type Role } from '../operators/role-choice';
import { percent } from './commission';

interface Props {
  /** The fleet to change. Without it, this adds one. */
  fleet?: Schemas['FleetView'];
  changed: () => void;
  close: () => void;
}

export function EditFleet({ fleet, changed, close }: Props) {
  const submit = async (fields: FormData) => {
    const saved = await put('/v1/operator/fleets', {
      id: fleet?.id ?? textOf(fields, 'id'),
      name: textOf(fields, 'name'),
      email: textOf(fields, 'email'),
      phone: textOf(fields, 'phone'),
      address: textOf(fields, 'address'),
      tax_id: textOf(fields, 'tax_id'),
      accepts_rides: fields.has('accepts_rides'),
      max_commission_bp: percent(fields, 'commission'),
    });
    changed();
    return fleet ? t(`${saved.name} updated.`, `${saved.name} ist geändert.`) : t(`${saved.name} is a partner fleet. Invite its operators, and import its drivers.`, `${saved.name} ist eine Partnerflotte. Laden Sie die Disponenten ein, und importieren Sie die Fahrer.`);
  };
  return (
    <Ask title={fleet ? t(`Change ${fleet.name}`, `${fleet.name} ändern`) : t('Add a partner fleet', 'Partnerflotte hinzufügen')} action={fleet ? t('Change', 'Ändern') : t('Add', 'Hinzufügen')} submit={submit} close={close}>
      <label>
        {t('Company', 'Unternehmen')}
        <input name="name" required maxLength={100} defaultValue={fleet?.name} />
      </label>
      {!fleet && (
        <label>
          {t('Short name', 'Kurzname')}
          <input name="id" required pattern="[a-z0-9_]{1,32}" autocomplete="off" placeholder="acme" title={t('Use up to 32 lowercase letters, digits and _.', 'Verwenden Sie bis zu 32 kleine Buchstaben, Ziffern und _.')} />
          <small class="hint">{t('Lowercase letters, digits and _. It cannot be changed later.', 'Kleine Buchstaben, Ziffern und _. Er ändert sich nie.')}</small>
        </label>
      )}
      <label>
        {t('Office phone', 'Telefon der Zentrale')}
        <input name="phone" type="tel" placeholder="+1 415 555 0123" defaultValue={fleet?.phone ?? ''} />
      </label>
      <label>
        {t('Office e-mail', 'E-Mail der Zentrale')}
        <input name="email" type="email" defaultValue={fleet?.email ?? ''} />
      </label>
      <label>
        {t('Address', 'Adresse')}
        <input name="address" maxLength={300} defaultValue={fleet?.address ?? ''} />
      </label>
      <label>
        {t('Tax id', 'Steuernummer')}
        <input name="tax_id" maxLength={40} defaultValue={fleet?.tax_id ?? ''} />
      </label>
      <label class="choice">
        <input name="accepts_rides" type="checkbox" defaultChecked={fleet?.accepts_rides ?? false} />
        {t('Automatically accept all offered rides', 'Jede angebotene Fahrt ohne Rückfrage annehmen')}
      </label>
      <label>
        {t('… for a commission of at most', '… für eine Provision von höchstens')}
        <span class="amount">
          <input name="commission" inputMode="decimal" defaultValue={String((fleet?.max_commission_bp ?? 0) / 100)} />%
        </span>
      </label>
    </Ask>
  );
}

interface InviteProps {
  fleet: Schemas['FleetView'];
  /** Called with the text that the operator has to pass on, if no e-mail could be sent. */
  passOn: (text: string) => void;
  close: () => void;
}

export function InviteOperator({ fleet, passOn, close }: InviteProps) {
  const submit = async (fields: FormData) => {
    const email = textOf(fields, 'email');
    const invited = await post('/v1/operator/operators', { email, fleet: fleet.id, role: textOf(fields, 'role') as Role });
    if (invited.email_sent) return t(`${email} will receive a link by e-mail. It is valid for one day.`, `${email} bekommt einen Link per E-Mail. Er gilt einen Tag lang.`);
    // The part after # never reaches a server.
    const link = new URL(invited.link, location.origin).href;
    passOn(t(`Send this link to ${email}. It can be used once, within a day: ${link}`, `Geben Sie diesen Link an ${email} weiter. Er gilt einmal, einen Tag lang: ${link}`));
    return undefined;
  };
  return (
    <Ask title={t(`Invite an operator of ${fleet.name}`, `Disponent von ${fleet.name} einladen`)} action={t('Invite', 'Einladen')} submit={submit} close={close}>
      <p>{t(`They see and dispatch only the cars, rides and riders of ${fleet.name}.`, `Sie sehen und disponieren nur Autos, Fahrten und Fahrgäste von ${fleet.name}.`)}</p>
      <label>
        {t('E-mail address', 'E-Mail-Adresse')}
        <input name="email" type="email" required />
      </label>
      <RoleChoice chosen="DISPATCHER" />
    </Ask>
  );
}
