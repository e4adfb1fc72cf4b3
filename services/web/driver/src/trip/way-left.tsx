/** How long and how far the driver still has to go, along the streets. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { metresBetween, type Place } from '../../../shared/src/gateway/cities';
import { kilometres, minutes } from '../../../shared/src/locale/local';
import { lineAhead } from '../../../shared/src/places/line-ahead';
import { position } from '../shift/position';

/** In between, and without a network, the time shrinks with the rest of the route. */
const REFRESH_MS = 30_000;

function lengthM(line: readonly Place[]): number {
  return line.slice(1).reduce((sum, to, index) => sum + metresBetween(line[index]!, to), 0);
}

export function WayLeft({ city, to: { lat, lon } }: { city: string; to: Place }): JSX.Element | null {
  const [way, setWay] = useState<Schemas['WayView']>();
  const car = position.value;
  const isLocated = !!car;
  useEffect(() => {
    if (!isLocated) return undefined;
    const stop = new AbortController();
    const load = (): void => {
      const from = position.peek();
      if (from) get('/v1/route', { query: { city, from: `${from.lat},${from.lon}`, to: `${lat},${lon}` }, signal: stop.signal }).then(setWay, () => undefined);
    };
    load();
    const timer = setInterval(load, REFRESH_MS);
    return () => {
      clearInterval(timer);
      stop.abort();
      setWay(undefined);
    };
  }, [city, lat, lon, isLocated]);
  const leftM = way && car ? lengthM(lineAhead(way.line, car) ?? way.line) : 0;
  if (!way || leftM === 0) return null;
  return (
    <strong>
      {minutes((way.duration_s * leftM) / Math.max(lengthM(way.line), leftM))}, {kilometres(leftM)}
    </strong>
  );
}
