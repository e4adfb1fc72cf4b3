/** The roles of operators, and the field with which a form chooses one. */
import type { Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import './operators.css';

export type Role = Schemas['OperatorView']['role'];

/** The name of each role, and what it allows. */
export const ROLES: Record<Role, readonly [name: string, allows: string]> = {
  ADMINISTRATOR: [t('Administrator', 'Administrator'), t('everything', 'alles')],
  DISPATCHER: [t('Dispatcher', 'Disponent'), t('take bookings, assign drivers, help riders and drivers', 'Fahrten annehmen und zuteilen, Fahrgästen und Fahrern helfen')],
  ACCOUNTANT: [t('Accountant', 'Buchhaltung'), t('refund riders, resolve disputes, pay drivers', 'Fahrgästen Geld erstatten, über Reklamationen entscheiden, Fahrer bezahlen')],
  VIEWER: [t('Read only', 'Nur lesen'), t('view rides, drivers and payments', 'Fahrten, Fahrer und Zahlungen sehen, nichts ändern')],
};

export function RoleChoice({ chosen }: { chosen: Role }) {
  return (
    <fieldset class="roles">
      <legend>{t('Role', 'Rolle')}</legend>
      {(Object.keys(ROLES) as Role[]).map((role) => (
        <label key={role} class="choice">
          <input type="radio" name="role" value={role} defaultChecked={role === chosen} />
          <span>
            <b>{ROLES[role][0]}</b>: {ROLES[role][1]}
          </span>
        </label>
      ))}
    </fieldset>
  );
}
