/** What happened to a trip, and when. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { clockTime, roughly } from '../../../shared/src/locale/format';
import { EVENTS } from '../live/side';
import { DriverName } from '../parts/name';
import { t } from '../locale/language';

/** What an operator did. Without one, an event has the text of the live map. */
const BY_OPERATOR: Record<string, string> = {
  OfferMade: t('An operator offered it to a driver', 'Die Zentrale hat sie einem Fahrer angeboten'),
  TripStarted: t('An operator started it without the code', 'Die Zentrale hat sie ohne Code begonnen'),
  DestinationChanged: t('An operator changed the destination', 'Die Zentrale hat das Ziel geändert'),
  TripReleased: t('An operator unassigned the driver', 'Die Zentrale hat sie dem Fahrer entzogen'),
};

export function Timeline({ events, zone }: { events: Schemas['EventView'][]; zone: string }) {
  return (
    <ol class="timeline">
      {events.map((event, at) => {
        const [text, kind] = EVENTS[event.kind] ?? [event.kind, 'plain'];
        const before = events[at - 1]?.occurred_at;
        const later = before && event.occurred_at ? (Date.parse(event.occurred_at) - Date.parse(before)) / 1000 : 0;
        return (
          <li key={event.version} data-kind={kind}>
            <time>{event.occurred_at && clockTime(event.occurred_at, zone)}</time>
            <span>
              {(event.operator && BY_OPERATOR[event.kind]) ?? text}
              {event.driver && (
                <>
                  {': '}
                  <a href={`/console/drivers/${event.driver}`}>
                    <DriverName id={event.driver} />
                  </a>
                </>
              )}
              {event.note && <q class="reason">{event.note}</q>}
            </span>
            {later >= 1 && <small>{t(`after ${roughly(later)}`, `nach ${roughly(later)}`)}</small>}
          </li>
        );
      })}
    </ol>
  );
}
