/** The cells with surge, for the map of a driver without a trip. */
import { useEffect, useState } from 'preact/hooks';
import { get } from '../../../shared/src/gateway/api';
import type { SurgeCell } from '../../../shared/src/map/map-view';

const EVERY_MS = 30_000;
const NONE: readonly SurgeCell[] = [];

export function useSurge(city: string, isShown: boolean): readonly SurgeCell[] {
  const [cells, setCells] = useState(NONE);
  useEffect(() => {
    if (!isShown) return undefined;
    const stop = new AbortController();
    const load = (): void => {
      if (document.hidden) return;
      get('/v1/surge', { query: { city }, signal: stop.signal }).then(
        // A gateway of 0.1.4 sends no corners.
        (surge) => setCells(surge.cells.filter((cell) => cell.surge_bp > 10_000 && cell.corners)),
        () => setCells(NONE),
      );
    };
    load();
    const timer = setInterval(load, EVERY_MS);
    return () => {
      clearInterval(timer);
      stop.abort();
      setCells(NONE);
    };
  }, [city, isShown]);
  return cells;
}
