/** The cells with surge, for the map of a driver without a trip. */
import { useEffect, useState } from 'preact/hooks';
import { get } from '../../../shared/src/gateway/api';
import { metresBetween, type Place } from '../../../shared/src/gateway/cities';
import type { SurgeCell } from '../../../shared/src/map/map-view';

const EVERY_MS = 30_000;
const NEAR_M = 3_000;
const NONE: readonly SurgeCell[] = [];

export function useSurge(city: string, isShown: boolean): readonly SurgeCell[] {
  const [cells, setCells] = useState(NONE);
  useEffect(() => {
    if (!isShown) return undefined;
    const stop = new AbortController();
    const load = (): void => {
      if (document.hidden) return;
      get('/v1/surge', { query: { city }, signal: stop.signal }).then(
        (surge) => setCells(surge.cells.filter((cell) => cell.surge_bp > 10_000)),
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

/** The corners of the nearest cell, unless it is far. Without them in view, the map is too close to show any cell. */
export function nearestOutline(cells: readonly SurgeCell[], driver: Place): readonly Place[] {
  const metres = cells.map(({ corners }) => Math.max(...corners.map((corner) => metresBetween(driver, corner))));
  return cells[metres.indexOf(Math.min(NEAR_M, ...metres))]?.corners ?? [];
}
