/** How the city is, for its owner: the company's money, whether everything works, and where prices are higher. */
import { may } from '../people/fleets/me';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { Health } from '../overview/health';
import { Money } from '../overview/money';
import { Surge } from '../overview/surge';
import { SurgeEffect } from '../overview/surge-effect';
import '../overview/overview.css';

export function CityPage({ city }: { city: LiveCity }) {
  const seesMoney = may('payments:read');
  return (
    <main class="page">
      <div class="page-head">
        <h1>{city.city.name}</h1>
        <span class="actions">
          <a class="button" href="/console/city/company">
            {t('Company', 'Unternehmen')}
          </a>
          <a class="button" href="/console/city/closures">
            {t('Road closures', 'Straßensperrungen')}
          </a>
          <a class="button" href="/console/city/times">
            {t('Driving times', 'Fahrzeiten')}
          </a>
          <a class="button" href="/console/engineering">
            {t('Engineering', 'Technik')}
          </a>
          <a class="button" href="/console/replay">
            {t('Replay a past time', 'Vergangene Zeit ansehen')}
          </a>
        </span>
      </div>
      <div class="columns">
        <div class="stack">
          <Health city={city.city} />
          {seesMoney && <Surge city={city} />}
          <SurgeEffect city={city.city.id} />
        </div>
        {seesMoney ? <Money /> : <Surge city={city} />}
      </div>
    </main>
  );
}
