/** One objection: what was said, what was decided, and the times and positions that show who was late. */
import { useState } from 'preact/hooks';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { may } from '../../people/fleets/me';
import { t, words, wordsWithin } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { DriverName, RiderName } from '../../parts/name';
import { Row } from '../../parts/row';
import { EvidenceRows } from '../../trips/evidence';
import { DrivenWay } from '../../trips/route';
import { Decide } from './decide';
import { Pending } from './pending';

type Objection = Schemas['ObjectionView'];

export function Objector({ objection: { rider, driver } }: { objection: Objection }) {
  return rider ? <RiderName id={rider} /> : <DriverName id={driver ?? ''} />;
}

export function Case({ city, objection, changed }: { city: LiveCity; objection: Objection; changed: () => void }) {
  const [isDeciding, setDeciding] = useState(false);
  const zone = city.city.time_zone;
  const { rider, driver, pending } = objection;
  const sum = money(objection.charge);
  return (
    <>
      <Part title={rider ? t(`A rider disputes ${sum}`, `Ein Fahrgast reklamiert ${sum}`) : t(`A driver disputes ${sum}`, `Ein Fahrer reklamiert ${sum}`)}>
        <blockquote>{objection.text}</blockquote>
        <dl class="facts">
          <Row name={t('Raised by', 'Eingereicht von')}>
            <a href={rider ? `/console/riders/${rider}` : `/console/drivers/${driver}`}>
              <Objector objection={objection} />
            </a>
          </Row>
          {objection.created_at && <Row name={t('Received', 'Eingegangen')}>{clockTime(objection.created_at, zone, 'day')}</Row>}
          {objection.decided_at && <Row name={words(objection.state)}>{clockTime(objection.decided_at, zone, 'day')}</Row>}
          {objection.amount && <Row name={t('Granted', 'Gewährt')}>{money(objection.amount)}</Row>}
          {objection.answer && <Row name={t('Response', 'Antwort')}>{objection.answer}</Row>}
        </dl>
        {pending && <Pending objection={objection.id} decision={pending} changed={changed} />}
        <p class="actions">
          {objection.state === 'OPEN' && !pending && may('payments:write') && (
            <button class="main" onClick={() => setDeciding(true)}>
              {t('Resolve…', 'Entscheiden…')}
            </button>
          )}
          <a class="button" href={`/console/trips/${objection.trip}`}>
            {t('View trip', 'Fahrt öffnen')}
          </a>
        </p>
        {isDeciding && <Decide objection={objection} changed={changed} close={() => setDeciding(false)} />}
      </Part>
      <Part title={t('Times and GPS data', 'Zeiten und GPS-Daten')}>
        <Evidence city={city} trip={objection.trip} />
      </Part>
    </>
  );
}

/** What decides about the fault: when each side did what, and where the driver was. */
function Evidence({ city, trip: id }: { city: LiveCity; trip: string }) {
  const loaded = useLoaded(id, (stop) => get('/v1/operator/trips/{id}', { id, signal: stop }));
  const zone = city.city.time_zone;
  if (!loaded.value) return <Waiting problem={loaded.problem} reload={loaded.reload} />;
  const { trip } = loaded.value;
  const times: [string, string | null, 'day'?][] = [
    [t('Booked for', 'Bestellt für'), trip.pickup_at, 'day'],
    [t('Requested', 'Angefragt'), trip.created_at, 'day'],
    [t('Driver accepted', 'Fahrer hat angenommen'), trip.accepted_at],
    [t('Driver at the pickup', 'Fahrer am Abholort'), trip.arrived_at],
    [t('No-show allowed from', 'Fehlfahrt möglich ab'), trip.no_show_at],
    [t('Ride started', 'Fahrt begann'), trip.started_at],
    [t('Ended', 'Beendet'), trip.ended_at],
  ];
  return (
    <div class="columns">
      <dl class="facts">
        {times.map(([name, at, style]) => at && <Row key={name} name={name}>{clockTime(at, zone, style)}</Row>)}
        {trip.cancellation && (
          <Row name={t('Cancelled', 'Storniert')}>
            {words(trip.cancellation.by)}: {wordsWithin(trip.cancellation.reason)}
          </Row>
        )}
        {trip.evidence && <EvidenceRows evidence={trip.evidence} hasRidden={!!trip.started_at} />}
      </dl>
      <DrivenWay trip={trip} city={city.city} />
    </div>
  );
}
