/** How well the city predicts its driving times, and what it has learned from its own rides. */
import type { LiveCity } from '../../live/feed';
import { t } from '../../locale/language';
import { Learning } from './learning';
import { ArrivalReport } from './report';
import './times.css';

export function TimesPage({ city }: { city: LiveCity }) {
  return (
    <main class="page">
      <div class="page-head">
        <a class="back" href="/console/city">
          {t('City', 'Stadt')}
        </a>
        <h1>{t('Driving times', 'Fahrzeiten')}</h1>
      </div>
      <div class="columns">
        <Learning city={city.city} />
        <ArrivalReport city={city.city} />
      </div>
    </main>
  );
}
