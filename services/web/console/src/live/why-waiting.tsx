/** Why a rider has no driver yet, in one sentence. All parts of a page show the same one, and it stays until there is a new one. */
import { signal, type Signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { ApiError, get, type Schemas } from '../../../shared/src/gateway/api';
import { t } from '../locale/language';
import { Named } from '../parts/name';
import { LOADING } from '../parts/data/names';
import type { LiveTrip } from './feed';
import { reasonToWait } from './reason';

/** Dispatch decides again and again as long as the rider waits. */
const RELOAD_MS = 10_000;
/** The decisions about this many trips are kept. */
const KEPT_MAX = 100;

type Known = Schemas['DecisionView'] | 'loading' | 'undecided' | 'failed';

/** The last decision about a trip, and the number of its latest request. */
const decisions = new Map<string, { known: Signal<Known>; requests: number }>();

function decisionAbout(trip: string) {
  const entry = decisions.get(trip) ?? { known: signal<Known>('loading'), requests: 0 };
  // The trip that was not shown for the longest time stands first.
  decisions.delete(trip);
  decisions.set(trip, entry);
  if (decisions.size > KEPT_MAX) decisions.delete(decisions.keys().next().value!);
  return entry;
}

async function load(trip: string): Promise<void> {
  const entry = decisionAbout(trip);
  const request = ++entry.requests;
  try {
    const decision = await get('/v1/operator/trips/{id}/decision', { id: trip });
    if (request === entry.requests || typeof entry.known.peek() === 'string') entry.known.value = decision;
  } catch (error) {
    if (typeof entry.known.peek() === 'string') entry.known.value = error instanceof ApiError && error.status === 404 ? 'undecided' : 'failed';
  }
}

function sentence(known: Known, trip: LiveTrip): string {
  // The map can know an offer before its decision is loaded.
  if (trip.offered_driver) return reasonToWait({ driver: trip.offered_driver, considered: typeof known === 'string' ? [] : known.considered, words: [] }, trip.state);
  if (known === 'loading') return LOADING;
  if (known === 'undecided') return t('Dispatch has not decided yet.', 'Die Disposition hat noch nicht entschieden.');
  if (known === 'failed') return t('The reason could not be loaded.', 'Der Grund lässt sich gerade nicht laden.');
  return reasonToWait(known, trip.state);
}

export function WhyWaiting({ trip }: { trip: LiveTrip }) {
  const { id, offers } = trip;
  useEffect(() => {
    void load(id);
    const timer = setInterval(() => void load(id), RELOAD_MS);
    return () => clearInterval(timer);
  }, [id, offers]);
  return (
    <p class="why">
      <b>{t('Why:', 'Grund:')}</b> <Named text={sentence(decisionAbout(id).known.value, trip)} />
    </p>
  );
}
