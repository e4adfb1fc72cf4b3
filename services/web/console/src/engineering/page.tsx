/** What the services do at this moment, for engineers: surge per H3 cell, the events, and the trace of a ride. */
import type { JSX } from 'preact';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { Part } from '../parts/layout';
import { EventLog } from './event-log';
import { LatestTrace } from './latest-trace';
import { RushHour } from './rush-hour';
import { SurgeCells } from './surge-cells';
import './engineering.css';

const REFERENCES: readonly [title: string, address: string][] = [
  [t('Tutorial', 'Tutorial'), '/manual/start/tutorial.html'],
  [t('REST API', 'REST-API'), '/docs'],
  [t('gRPC API', 'gRPC-API'), '/manual/api/'],
  [t('Manual', 'Handbuch'), '/manual/'],
];

export function EngineeringPage({ city }: { city: LiveCity }): JSX.Element {
  return (
    <main class="page engineering">
      <div class="page-head">
        <h1>{t('Engineering', 'Technik')}</h1>
        <span class="actions">
          {REFERENCES.map(([title, address]) => (
            <a key={address} class="button" href={address}>
              {title}
            </a>
          ))}
        </span>
      </div>
      <div class="stack">
        <div class="columns even">
          <Part title={t('Surge per H3 cell', 'Preisfaktor je H3-Zelle')}>
            <SurgeCells city={city} />
            <RushHour />
          </Part>
          <Part title={t('Live events', 'Ereignisse live')} aside={<code class="hint">hexcab.trip.v1</code>}>
            <EventLog city={city} />
          </Part>
        </div>
        <LatestTrace city={city.city.id} />
      </div>
    </main>
  );
}
