/** The trace of the newest trip. It stays until the reader asks for a newer one, so that it can be read in a busy city. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { post } from '../../../shared/src/gateway/api';
import { shortId } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import { Part, Waiting } from '../parts/layout';
import { TripTrace } from '../trips/trace';
import '../trips/trip.css';

/** How often a city without trips is checked for its first one. */
const FIRST_TRIP_POLL_MS = 3_000;
/** Services export their spans once a second, so the trace of a new trip is not there immediately. */
const SPAN_EXPORT_MS = 2_000;

/** A completed ride has the whole trace, so it is preferred to a newer trip. */
async function findLatestTrip(city: string, signal: AbortSignal): Promise<string | undefined> {
  const completed = await post('/v1/operator/trip-search', { city, state: 'COMPLETED', page_size: 1 }, { signal });
  if (completed.trips[0]) return completed.trips[0].id;
  const { trips } = await post('/v1/operator/trip-search', { city, page_size: 1 }, { signal });
  if (trips[0]) await new Promise((resolve) => setTimeout(resolve, SPAN_EXPORT_MS));
  return trips[0]?.id;
}

export function LatestTrace({ city }: { city: string }): JSX.Element {
  const [refreshes, setRefreshes] = useState(0);
  const { value, problem, reload } = useLoaded(`${city} ${refreshes}`, async (signal) => ({ trip: await findLatestTrip(city, signal), refreshes }));
  useEffect(() => {
    const timer = value && !value.trip ? setTimeout(reload, FIRST_TRIP_POLL_MS) : undefined;
    return () => clearTimeout(timer);
  }, [value, reload]);
  const actions = value?.trip && (
    <span class="actions">
      <a href={`/console/trips/${value.trip}`}>{t(`Trip ${shortId(value.trip)}`, `Fahrt ${shortId(value.trip)}`)}</a>
      <button onClick={() => setRefreshes(refreshes + 1)}>{t('Refresh', 'Aktualisieren')}</button>
    </span>
  );
  return (
    <Part title={t('Latest trace', 'Neuester Trace')} aside={actions}>
      {(!value || problem) && <Waiting problem={problem} reload={reload} />}
      {value && !value.trip && <p class="hint">{t('The trace of the first trip appears here.', 'Hier erscheint der Trace der ersten Fahrt.')}</p>}
      {value?.trip && <TripTrace key={value.refreshes} trip={value.trip} isShown />}
    </Part>
  );
}
