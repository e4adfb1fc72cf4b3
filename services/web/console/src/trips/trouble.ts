/** Which trips need an operator's attention, and why. */
import { duration } from '../../../shared/src/locale/format';
import { stateName } from '../../../shared/src/trip/trip-states';
import { t } from '../locale/language';
import type { LiveCity, LiveTrip } from '../live/feed';

/** Minutes after which a wait is long, and very long: for a driver, for the pickup, and for the rider at the pickup. */
const LIMITS_MIN = { search: [2, 4], pickup: [10, 15], rider: [5, 10] } as const;

export interface Attention {
  /** 0: all is well; 1: it takes long; 2: it takes very long. */
  level: 0 | 1 | 2;
  /** How long the trip is in this situation, in milliseconds. */
  since: number;
  text: string;
}

export function needsAttention(trip: LiveTrip, now: number): Attention {
  const from = (at: string | null) => now - Date.parse(at ?? new Date(now).toISOString());
  const judge = (since: number, limits: readonly [number, number], text: string): Attention => {
    const minutes = since / 60_000;
    return { since, text, level: minutes >= limits[1] ? 2 : minutes >= limits[0] ? 1 : 0 };
  };
  const waiting = from(trip.waiting_since);
  switch (trip.state) {
    case 'REQUESTED':
      return judge(waiting, LIMITS_MIN.search, trip.offers > 0 ? searchingAgain(trip.offers) : stateName(trip.state));
    case 'OFFERED':
      return judge(waiting, LIMITS_MIN.search, trip.offers > 1 ? t(`Offer ${trip.offers} pending`, `Fahrer wird gefragt, Angebot ${trip.offers}`) : stateName(trip.state));
    case 'EN_ROUTE': {
      const usual = judge(waiting, LIMITS_MIN.pickup, stateName(trip.state));
      return isLate(trip, now) ? { since: waiting, text: t('Driver is late', 'Fahrer verspätet sich'), level: usual.level || 1 } : usual;
    }
    case 'ARRIVED':
      return judge(from(trip.arrived_at), LIMITS_MIN.rider, stateName(trip.state));
    default:
      return { level: 0, since: from(trip.started_at), text: stateName(trip.state) };
  }
}

/** Whether the car will be at the pickup much later than the rider was told. */
function isLate({ expected_at: expected, late_after: limit }: LiveTrip, now: number): boolean {
  return !!limit && Math.max(expected ? Date.parse(expected) : now, now) > Date.parse(limit);
}

function searchingAgain(offers: number): string {
  return offers === 1 ? t('Finding a driver, after one offer', 'Fahrer wird gesucht, 1 Angebot') : t(`Finding a driver, after ${offers} offers`, `Fahrer wird gesucht, ${offers} Angebote`);
}

/** All open trips, with those that need attention most first. */
export function byTrouble(trips: Iterable<LiveTrip>, now: number): { trip: LiveTrip; attention: Attention }[] {
  const all = Array.from(trips, (trip) => ({ trip, attention: needsAttention(trip, now) }));
  const order = ['REQUESTED', 'OFFERED', 'ARRIVED', 'EN_ROUTE', 'IN_PROGRESS'];
  return all.toSorted(
    (a, b) =>
      b.attention.level - a.attention.level ||
      order.indexOf(a.trip.state) - order.indexOf(b.trip.state) ||
      b.attention.since - a.attention.since,
  );
}

/** Whether the rider has no driver yet. */
export function isWaiting(trip: LiveTrip): boolean {
  return trip.state === 'REQUESTED' || trip.state === 'OFFERED';
}

/** How long the rider has waited, in milliseconds. There is no wait in the car, or before the time of a booked ride. */
export function waitedMs(trip: LiveTrip, now: number): number | undefined {
  if (trip.state === 'IN_PROGRESS') return undefined;
  const waited = now - Date.parse(trip.waiting_since ?? '');
  // The page's clock can be a little behind that of a new trip.
  return waited >= -1000 ? Math.max(waited, 0) : undefined;
}

/** The trips whose rider is not in a car yet, with the longest wait first. */
export function waitingTrips(city: LiveCity): LiveTrip[] {
  const now = city.now();
  const waiting: { trip: LiveTrip; waited: number }[] = [];
  for (const trip of city.trips.values()) {
    const waited = waitedMs(trip, now);
    if (waited !== undefined) waiting.push({ trip, waited });
  }
  waiting.sort((a, b) => b.waited - a.waited);
  return waiting.map(({ trip }) => trip);
}

export function waitedFor(trip: LiveTrip, now: number): string {
  return duration(waitedMs(trip, now) ?? 0);
}
