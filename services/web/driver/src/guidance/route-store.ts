/** Fetches the routes of a trip's legs and stores them, so that guidance survives a dead spot and a reload. */
import { remember, remembered } from '../../../shared/src/account/account';
import { get } from '../../../shared/src/gateway/api';
import type { Place } from '../../../shared/src/gateway/cities';
import { pointText, type Leg } from './legs';
import { measureRoute, type Route } from './route';

const ROUTES = 'routes';
const PLACE = 'route-place';
/** In a weak network a request can hang, and the car has moved on by then. */
const PATIENCE_MS = 8_000;

/** `later` if the request can succeed when it is repeated, and `never` if the city has no route between these points. */
export type RouteFailure = 'later' | 'never';

export async function fetchRoute(city: string, from: Place, to: Place, headingDeg?: number): Promise<Route | RouteFailure> {
  const heading = headingDeg === undefined ? undefined : String(Math.round(headingDeg));
  const query = { city, from: pointText(from), to: pointText(to), turns: 'true', heading_deg: heading };
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), PATIENCE_MS);
  try {
    const way = await get('/v1/route', { query, signal: late.signal });
    // The line is empty while the city reads its streets.
    return way.line.length > 0 ? measureRoute(way) : 'later';
  } catch (error) {
    const { status = 0 } = error as { status?: number };
    return status === 0 || status === 429 || status >= 500 ? 'later' : 'never';
  } finally {
    clearTimeout(timer);
  }
}

export class RouteStore {
  private routes = remembered<Record<string, Route>>(ROUTES) ?? {};

  find({ key }: Leg): Route | undefined {
    return this.routes[key];
  }

  save({ key }: Leg, route: Route): void {
    this.routes[key] = route;
    write(ROUTES, this.routes);
  }

  /** Where on its route the car was last. */
  alongM({ key }: Leg): number {
    return remembered<Record<string, number>>(PLACE)?.[key] ?? 0;
  }

  saveAlongM({ key }: Leg, alongM: number): void {
    write(PLACE, { [key]: alongM });
  }

  /** Routes show where a passenger went, so none outlasts its leg. */
  keepOnly(legs: readonly Leg[]): void {
    this.routes = Object.fromEntries(Object.entries(this.routes).filter(([key]) => legs.some((leg) => leg.key === key)));
    write(ROUTES, legs.length > 0 ? this.routes : undefined);
    if (legs.length === 0) write(PLACE, undefined);
  }
}

function write(name: string, value: unknown): void {
  try {
    remember(name, value);
  } catch {
    // With a full storage, guidance works until the next reload.
  }
}
