/** The free cars around a place. */
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import type { City, Place } from '../../../shared/src/gateway/cities';
import type { Mark } from '../../../shared/src/map/map-view';

export type FreeCars = Schemas['Nearby']['drivers'];

const EVERY_MS = 8_000;

/** Undefined while they are unknown. `needs` are separated by commas. */
export function useNearby(city: City, at: Place | undefined, product?: string, needs?: string): FreeCars | undefined {
  const [cars, setCars] = useState<FreeCars>();
  const lat = at?.lat.toFixed(4);
  const lon = at?.lon.toFixed(4);
  useEffect(() => {
    if (!lat || !lon) {
      setCars(undefined);
      return undefined;
    }
    const stop = new AbortController();
    const ask = () => {
      if (document.hidden) return;
      get('/v1/nearby', { query: { city: city.id, lat, lon, product, needs: needs || undefined }, signal: stop.signal }).then(
        (answer) => setCars(answer.drivers),
        () => stop.signal.aborted || setCars(undefined),
      );
    };
    ask();
    const timer = setInterval(ask, EVERY_MS);
    return () => {
      clearInterval(timer);
      stop.abort();
    };
  }, [city.id, lat, lon, product, needs]);
  return cars;
}

/** Cars have no identity here, so each position is a new mark. */
export function carMarks(cars: FreeCars = []): Mark[] {
  return cars.map(({ lat, lon, heading_deg: headingDeg }) => ({ id: `${lat} ${lon}`, at: { lat, lon }, look: 'free-car', headingDeg }));
}
