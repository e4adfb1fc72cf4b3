/** The list of what has just happened in a city. */
import type { Schemas } from '../../../shared/src/gateway/api';

export type LiveTrip = Schemas['LiveTrip'];
export type LiveEvent = Schemas['LiveEvent'];

export interface News extends LiveEvent {
  /** The trip as it was known then, because it can have ended since. */
  about: LiveTrip | undefined;
  /** How many events the line stands for. */
  count: number;
}

const NEWS_MAX = 30;
/** Dispatch can exchange many trips in each window. All exchanges of this time share one line. */
const EXCHANGES_MS = 60_000;

const timeOf = (event: LiveEvent) => Date.parse(event.occurred_at ?? '');

/** Returns the list with these events, which come oldest first. The list has the newest first. */
export function addNews(news: readonly News[], events: readonly LiveEvent[], trips: ReadonlyMap<string, LiveTrip>): News[] {
  const all = [...news];
  for (const event of events) {
    const at = event.kind === 'TripExchanged' ? all.findIndex((one) => one.kind === event.kind && timeOf(event) - timeOf(one) < EXCHANGES_MS) : -1;
    const line = all[at];
    if (line) all[at] = { ...line, count: line.count + 1 };
    else all.unshift({ ...event, about: trips.get(event.trip), count: 1 });
  }
  return all.slice(0, NEWS_MAX);
}
