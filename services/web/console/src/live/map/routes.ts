/** Loads the ways of the few cars whose line the map shows, one at a time, and again when a car has taken other streets. */
import { signal } from '@preact/signals';
import { get } from '../../../../shared/src/gateway/api';
import type { Place } from '../../../../shared/src/gateway/cities';
import { lineAhead } from '../../../../shared/src/places/line-ahead';

/** A car gets a new way at most once in this time. */
const AGAIN_MS = 5_000;

interface Route {
  line: readonly Place[];
  /** The part of the line that was ahead when the car was last on it. */
  ahead: readonly Place[];
  askedAt: number;
}

const text = ({ lat, lon }: Place) => `${lat.toFixed(6)},${lon.toFixed(6)}`;

export class Routes {
  private readonly known = new Map<string, Route>();
  private readonly answers = signal(0);
  private isLoading = false;

  constructor(private readonly city: string) {}

  /** The way from the car on. A new way leads through `points`. It is empty until it is loaded, and an effect then runs again. */
  ahead(key: string, car: Place, points: readonly Place[]): readonly Place[] {
    void this.answers.value;
    const route = this.known.get(key) ?? { line: [], ahead: [], askedAt: -Infinity };
    this.known.set(key, route);
    const ahead = lineAhead(route.line, car);
    if (ahead) route.ahead = ahead;
    else if (!this.isLoading && performance.now() - route.askedAt > AGAIN_MS) void this.load(route, points);
    return route.ahead.length > 0 ? [car, ...route.ahead] : [];
  }

  /** Forgets all other ways. */
  keep(keys: readonly string[]): void {
    for (const key of this.known.keys()) if (!keys.includes(key)) this.known.delete(key);
  }

  private async load(route: Route, points: readonly Place[]): Promise<void> {
    this.isLoading = true;
    route.askedAt = performance.now();
    const leg = async (to: Place, at: number) => (await get('/v1/route', { query: { city: this.city, from: text(points[at]!), to: text(to) } })).line;
    // Without a way, the map shows the car and where it goes. The next try follows after the pause.
    const legs = await Promise.all(points.slice(1).map(leg)).catch(() => [[]]);
    this.isLoading = false;
    if (legs.some((line) => line.length === 0)) return;
    route.ahead = route.line = legs.flat();
    this.answers.value++;
  }
}
