/** The driver of a trip that is booked ahead: who has promised it, and how an operator gives it to somebody, or moves it. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { listed, loadFleet, nameOf } from '../people/drivers/fleet';
import { Ask, Reason, textOf } from '../parts/ask';
import { Waiting } from '../parts/layout';
import { useLoaded } from '../parts/data/load';
import { t } from '../locale/language';
import { ChangeBookings } from './change';
import { PromisedBy } from './list';

/** Number of drivers in the list. An operator finds others by name. */
const SHOWN = 12;

type Trip = Schemas['OperatorTripView'];

export function PromisedDriver({ trip, zone, changed }: { trip: Trip; zone: string; changed: () => void }) {
  const [dialog, setDialog] = useState<'give' | 'take' | 'move'>();
  const { promise } = trip;
  const close = () => setDialog(undefined);
  const take = async (fields: FormData) => {
    await post('/v1/operator/trips/{id}/promise/end', { note: textOf(fields, 'note') }, { id: trip.id }).finally(changed);
    return t('The driver was removed. Other drivers can accept the pre-booking.', 'Die Fahrt ist dem Fahrer entzogen. Andere können sie übernehmen.');
  };
  return (
    <>
      <p>
        <PromisedBy trip={trip} />
        {promise?.confirm_until && t(` They must confirm by ${clockTime(promise.confirm_until, zone, 'day')}.`, ` Er muss sie bis ${clockTime(promise.confirm_until, zone, 'day')} bestätigen.`)}
      </p>
      <p class="actions">
        <button onClick={() => setDialog('give')}>{promise ? t('Reassign', 'Umvermitteln') : t('Assign a driver', 'Fahrer zuteilen')}…</button>
        {promise && <button onClick={() => setDialog('take')}>{t('Unassign…', 'Fahrt entziehen…')}</button>}
        <button onClick={() => setDialog('move')}>{t('Reschedule…', 'Verschieben…')}</button>
      </p>
      {dialog === 'move' && <ChangeBookings change="move" trips={[trip]} zone={zone} done={changed} close={close} />}
      {dialog === 'give' && <Give trip={trip} changed={changed} close={close} />}
      {dialog === 'take' && (
        <Ask title={t('Unassign the driver', 'Dem Fahrer die Fahrt entziehen')} action={t('Unassign', 'Fahrt entziehen')} submit={take} close={close}>
          <p>{t('The driver and the rider are notified.', 'Fahrer und Fahrgast bekommen eine Nachricht.')}</p>
          <Reason name="note" />
        </Ask>
      )}
    </>
  );
}

function Give({ trip, changed, close }: { trip: Trip; changed: () => void; close: () => void }) {
  const [wanted, setWanted] = useState('');
  const list = useLoaded('drivers', loadFleet);
  const approved = list.value?.drivers.filter((driver) => driver.state === 'APPROVED');
  const drivers = approved && listed(approved, 'all', wanted, trip.pickup_at!.slice(0, 10)).slice(0, SHOWN);
  const submit = async (fields: FormData) => {
    await post('/v1/operator/trips/{id}/promise', { driver: textOf(fields, 'driver'), note: textOf(fields, 'note') }, { id: trip.id }).finally(changed);
    return t('The driver is assigned and notified. They must confirm before the pickup.', 'Der Fahrer ist zugeteilt und benachrichtigt. Vor der Abholung muss er bestätigen.');
  };
  return (
    <Ask title={t('Assign the pre-booking', 'Vorbestellung zuteilen')} action={t('Assign', 'Zuteilen')} submit={submit} close={close} isReady={!!drivers?.length}>
      <label>
        {t('Name or plate', 'Name oder Kennzeichen')}
        <input type="search" value={wanted} onInput={(event) => setWanted(event.currentTarget.value)} autocomplete="off" />
      </label>
      {!drivers ? (
        <Waiting problem={list.problem} reload={list.reload} />
      ) : (
        <fieldset class="drivers-near">
          <legend>{t('Drivers', 'Fahrer')}</legend>
          {drivers.map((driver) => (
            <label key={driver.id} class="choice">
              <input type="radio" name="driver" value={driver.id} required />
              <b>{nameOf(driver)}</b> <span class="hint">{driver.vehicle_in_use}</span>
            </label>
          ))}
          {drivers.length === 0 && <p class="empty">{t('No approved driver matches this name or plate.', 'Kein zugelassener Fahrer hat diesen Namen oder dieses Kennzeichen.')}</p>}
        </fieldset>
      )}
      <Reason name="note" />
    </Ask>
  );
}
