/** What an operator decides about a driver: approving, rejecting and suspending, and also a message and their fleet. */
import { useState } from 'preact/hooks';
import { post } from '../../../../shared/src/gateway/api';
import { isAdministrator, isOfHouse, may } from '../fleets/me';
import { MoveDriver } from '../fleets/move-driver';
import { Ask, Reason, textOf } from '../../parts/ask';
import { SendMessage } from '../../parts/message';
import { t } from '../../locale/language';
import { Approval } from './approval';
import { awaitsApproval, nameOf, type Driver } from './fleet';

type Dialog = 'approve' | 'suspend' | 'message' | 'fleet';

interface Props {
  driver: Driver;
  today: string;
  changed: () => void;
  /** Called with the driver after an approval or the rejection of an application. */
  decided: (driver: Driver) => void;
}

export function DriverActions({ driver, today, changed, decided }: Props) {
  const [dialog, setDialog] = useState<Dialog>();
  const close = () => setDialog(undefined);
  const { id, state } = driver;
  const name = nameOf(driver);
  const decides = may('drivers:write') && state !== 'NEW';
  const suspend = async (fields: FormData) => {
    const now = await post('/v1/operator/drivers/{id}/suspend', { reason: textOf(fields, 'reason') }, { id }).finally(changed);
    if (state !== 'APPLIED') return t('The driver is suspended. They can finish their current trip.', 'Der Fahrer ist gesperrt. Seine laufende Fahrt kann er beenden.');
    decided(now);
    return t(`The application of ${name} is rejected.`, `Die Bewerbung von ${name} ist abgelehnt.`);
  };
  const approval = state === 'SUSPENDED' ? t('Reinstate', 'Sperre aufheben') : t('Approve', 'Zulassen');
  const refusal = state === 'APPLIED' ? t('Reject', 'Ablehnen') : t('Suspend', 'Sperren');
  return (
    <span class="actions">
      {isOfHouse() && decides && (awaitsApproval(driver) || state === 'SUSPENDED') && (
        <button class="main" onClick={() => setDialog('approve')}>
          {approval}…
        </button>
      )}
      {state !== 'SUSPENDED' && decides && <button onClick={() => setDialog('suspend')}>{refusal}…</button>}
      {may('trips:write') && <button onClick={() => setDialog('message')}>{t('Message…', 'Nachricht…')}</button>}
      {isOfHouse() && isAdministrator() && <button onClick={() => setDialog('fleet')}>{t('Fleet…', 'Flotte…')}</button>}
      {dialog === 'approve' && <Approval driver={driver} action={approval} today={today} changed={changed} decided={decided} close={close} />}
      {dialog === 'suspend' && (
        <Ask title={`${refusal}: ${name}`} action={refusal} submit={suspend} close={close}>
          <p>{t('They cannot go online until an operator reinstates them. They can finish their current trip.', 'Er kann erst wieder online gehen, wenn die Zentrale ihn zulässt. Seine laufende Fahrt kann er beenden.')}</p>
          {state === 'APPLIED' && driver.photos.length > 0 && <p class="hint">{t('If only a photo is unusable, open it and reject that photo instead.', 'Wenn nur ein Foto schlecht ist, öffnen Sie es und lehnen Sie nur dieses Foto ab.')}</p>}
          <Reason name="reason" hint={t('Shown to the driver.', 'Der Fahrer sieht ihn.')} />
        </Ask>
      )}
      {dialog === 'message' && <SendMessage to="driver" id={id} close={close} />}
      {dialog === 'fleet' && <MoveDriver driver={driver} name={name} changed={changed} close={close} />}
    </span>
  );
}
