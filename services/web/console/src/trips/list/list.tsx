/** The page with all trips: open, booked and ended ones, and beside the list the chosen trip. */
import { useSignalEffect } from '@preact/signals';
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { ENDED_STATES } from '../../../../shared/src/trip/trip-states';
import { Bookings } from '../../bookings/list';
import { may } from '../../people/fleets/me';
import type { LiveCity } from '../../live/feed';
import { Split, Switch } from '../../parts/layout';
import { tripSearchWish } from '../../search/wish';
import { t } from '../../locale/language';
import { EndedTrips } from './ended';
import { OpenTrips } from './open';
import { TripBeside } from '../trip';
import './list.css';

const VIEWS = [
  ['open', t('Open', 'Offen')],
  ['booked', t('Pre-booked', 'Vorbestellt')],
  ['ended', t('Ended', 'Beendet')],
] as const;
type View = (typeof VIEWS)[number][0];

const NO_FILTERS = { state: undefined, series: undefined, open: undefined, period: undefined, from: undefined, to: undefined, trip: undefined };
const show = (view: View) => setQuery({ ...NO_FILTERS, show: view === 'open' ? undefined : view });

export function TripsPage({ city }: { city: LiveCity }) {
  // It can be a name or a home, so it is not in the address.
  const [text, setText] = useState('');
  useSignalEffect(() => {
    if (tripSearchWish.value === undefined) return;
    setText(tripSearchWish.value);
    tripSearchWish.value = undefined;
  });
  const wanted = query.value.get('show');
  const state = query.value.get('state');
  // A link can name only the state.
  const view = VIEWS.find(([key]) => key === wanted)?.[0] ?? (state === 'SCHEDULED' ? 'booked' : ENDED_STATES.some((one) => one === state) ? 'ended' : 'open');
  const chosen = query.value.get('trip');
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Trips', 'Fahrten')}</h1>
        <Switch name={t('Filter trips', 'Fahrten filtern')} options={VIEWS} value={view} choose={show} />
        {may('trips:write') && (
          <span class="actions">
            <a class="button main" href="/console/book">
              {t('Book a ride', 'Fahrt bestellen')}
            </a>
          </span>
        )}
      </div>
      <Split name={t('Trip', 'Fahrt')} chosen={chosen} details={chosen && <TripBeside id={chosen} city={city} />} close={() => setQuery({ trip: undefined })}>
        {view === 'open' && <OpenTrips city={city} text={text} setText={setText} />}
        {view === 'booked' && <Bookings city={city} />}
        {view === 'ended' && <EndedTrips city={city} text={text} setText={setText} />}
      </Split>
    </main>
  );
}
