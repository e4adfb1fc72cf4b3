/** One alert: what it is about, who, and where. An open one has everything that an operator needs to act. */
import { useState } from 'preact/hooks';
import { post } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import type { LiveCity } from '../live/feed';
import { Ask, textOf } from '../parts/ask';
import { Call } from '../parts/call';
import { SendMessage } from '../parts/message';
import { PlaceName } from '../parts/name';
import { say } from '../parts/notice';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import { replace, type Alert } from './feed';
import { isCalling, titleOf } from './title';

/** How near the map shows the place of an alert. */
const ZOOM = 15;

interface Props {
  alert: Alert;
  city: LiveCity;
  /** Whether it lies on another page, and has only what is needed at once. */
  isShort?: boolean;
  /** Whether it asks for phone numbers that it does not have. */
  hasPhones?: boolean;
}

export function OpenAlert({ alert, city, isShort = false, hasPhones = true }: Props) {
  const [dialog, setDialog] = useState<'close' | 'driver' | 'rider'>();
  const close = () => setDialog(undefined);
  const { trip, rider, driver } = alert;
  const take = () => post('/v1/operator/alerts/{id}/take', {}, { id: alert.id }).then(replace, (error: Error) => say(problemText(error)));
  // In an SOS, the phone is the one of the person who calls.
  const phoneOf = (who: string) => (alert.from === who ? alert.phone : undefined);
  const isShown = (who: string) => (!isShort && hasPhones) || alert.from === who;
  return (
    <li>
      <div class="card alert" data-kind={alert.kind} data-calling={isCalling(alert) || undefined} role={isCalling(alert) ? 'alert' : undefined}>
        <p>
          <b>{titleOf(alert)}</b> <small>{alert.created_at && clockTime(alert.created_at, city.city.time_zone)}</small>
          {alert.taken_by && <span class="badge">{t('An operator is handling this', 'Wird von der Zentrale bearbeitet')}</span>}
        </p>
        <AlertFacts alert={alert} city={city} isShort={isShort} />
        {!alert.stored && <p class="hint">{t('This alert is not saved yet. Only this gateway knows it.', 'Dieser Alarm ist noch nicht gespeichert. Er ist nur in diesem Gateway.')}</p>}
        <p class="alert-row alert-buttons">
          {alert.stored && !alert.taken_by && (
            <button class="main" onClick={take}>
              {t('Acknowledge', 'Übernehmen')}
            </button>
          )}
          {rider && isShown('rider') && <Call to="rider" id={rider} phone={phoneOf('rider')} isShort={isShort} />}
          {driver && isShown('driver') && <Call to="driver" id={driver} phone={phoneOf('driver')} isShort={isShort} />}
          {!isShort && rider && <button onClick={() => setDialog('rider')}>{t('Message the rider…', 'Nachricht an den Fahrgast…')}</button>}
          {!isShort && driver && <button onClick={() => setDialog('driver')}>{t('Message the driver…', 'Nachricht an den Fahrer…')}</button>}
          {!isShort && alert.stored && <button onClick={() => setDialog('close')}>{t('Close…', 'Schließen…')}</button>}
        </p>
      </div>
      {dialog === 'close' && <CloseAlert alert={alert} close={close} />}
      {dialog === 'rider' && rider && <SendMessage to="rider" id={rider} {...(trip && { trip })} close={close} />}
      {dialog === 'driver' && driver && <SendMessage to="driver" id={driver} {...(trip && { trip })} close={close} />}
    </li>
  );
}

/** Which car it is about, and where. */
export function AlertFacts({ alert, city, isShort = false }: Props) {
  const { trip, position, driver_profile: profile } = alert;
  const vehicle = profile?.vehicle;
  const car = [profile?.first_name, vehicle && `${vehicle.colour} ${vehicle.make} ${vehicle.model}`, vehicle?.plate].filter(Boolean);
  // A trip that has ended is not on the live map, but its place is.
  const map = trip && city.trips.has(trip) ? `trip=${trip}` : position && `at=${position.lat},${position.lon},${ZOOM}`;
  return (
    <>
      {car.length > 0 && <p>{car.join(', ')}</p>}
      <p class="alert-row">
        {position && (
          <span>
            <PlaceName city={city.city} at={position} />
          </span>
        )}
        {map && <a href={`/console/map?${map}`}>{t('Show on the map', 'Auf der Karte zeigen')}</a>}
        {trip && !isShort && <a href={`/console/trips/${trip}`}>{t('View trip', 'Fahrt öffnen')}</a>}
        {alert.invoice && <a href={`/console/invoices?invoice=${alert.invoice}`}>{t('View invoice', 'Rechnung öffnen')}</a>}
        {!trip && alert.driver && <a href={`/console/drivers/${alert.driver}`}>{t('View driver', 'Fahrer öffnen')}</a>}
        {!trip && alert.rider && <a href={`/console/riders/${alert.rider}`}>{t('View rider', 'Fahrgast öffnen')}</a>}
      </p>
    </>
  );
}

function CloseAlert({ alert, close }: { alert: Alert; close: () => void }) {
  const submit = async (fields: FormData) => {
    replace(await post('/v1/operator/alerts/{id}/close', { note: textOf(fields, 'note') }, { id: alert.id }));
    return t('Alert closed.', 'Der Alarm ist geschlossen.');
  };
  return (
    <Ask title={titleOf(alert)} action={t('Close alert', 'Alarm schließen')} submit={submit} close={close}>
      <label>
        {t('Action taken', 'Ergriffene Maßnahme')}
        <textarea name="note" required maxLength={500} rows={3} />
      </label>
    </Ask>
  );
}
