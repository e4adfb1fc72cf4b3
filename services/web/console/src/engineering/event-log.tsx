/** The newest events of trips, with the names that they have in Kafka. */
import type { JSX } from 'preact';
import { clockTime, shortId } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { Scrolls } from '../parts/scrolls';

/** The table is then as high as the map beside it. */
const ROWS_MAX = 14;

export function EventLog({ city }: { city: LiveCity }): JSX.Element {
  void city.version.value;
  if (city.events.length === 0) return <p class="hint">{t('No events since you opened the console.', 'Seit Sie die Konsole geöffnet haben, ist nichts passiert.')}</p>;
  return (
    <Scrolls label={t('Events of trips', 'Ereignisse der Fahrten')}>
      <table class="event-log">
        <thead>
          <tr>
            <th>{t('Time', 'Zeit')}</th>
            <th>{t('Event', 'Ereignis')}</th>
            <th>{t('Trip', 'Fahrt')}</th>
            <th class="number">{t('Version', 'Version')}</th>
          </tr>
        </thead>
        <tbody>
          {city.events.slice(0, ROWS_MAX).map(({ trip, version, kind, occurred_at }) => (
            <tr key={`${trip}/${version}`}>
              <td>{occurred_at && clockTime(occurred_at, city.city.time_zone, 'time')}</td>
              <td>
                <code>{kind}</code>
              </td>
              <td>
                <a href={`/console/trips/${trip}`}>{shortId(trip)}</a>
              </td>
              <td class="number">{version}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Scrolls>
  );
}
