/** The address of a trip's point that has no name. The browser keeps the last ones, so that a trip has its places without a network. */
import { useEffect, useState } from 'preact/hooks';
import { remember, remembered } from '../account/account';
import type { City, Place } from '../gateway/cities';
import { nearestPlace } from './places';

export interface PointAddress {
  name: string;
  area: string | null;
}

const KEY = 'addresses';
/** Enough for two trips with all their stops. */
const KEPT_MAX = 12;

type Kept = [point: string, address: PointAddress][];

const keyOf = ({ lat, lon }: Place) => `${lat.toFixed(5)},${lon.toFixed(5)}`;
const kept = () => remembered<Kept>(KEY) ?? [];
const keptAddress = (at: Place) => kept().find(([point]) => point === keyOf(at))?.[1];

/** Null if the point has no address, or if it is unknown and there is no network. */
export async function addressOf(city: Pick<City, 'id'>, at: Place): Promise<PointAddress | null> {
  const found = keptAddress(at) ?? (await nearestPlace(city, at));
  if (!found) return null;
  const address = { name: found.name, area: found.area };
  remember(KEY, [[keyOf(at), address], ...kept().filter(([point]) => point !== keyOf(at))].slice(0, KEPT_MAX));
  return address;
}

/** Undefined while it is loading, and without a point. */
export function usePointAddress({ id }: Pick<City, 'id'>, at: Place | null | undefined): PointAddress | null | undefined {
  const [found, setFound] = useState<{ point: string; address: PointAddress | null }>();
  const lat = at?.lat;
  const lon = at?.lon;
  useEffect(() => {
    if (lat === undefined || lon === undefined) return undefined;
    let isCurrent = true;
    const load = () => void addressOf({ id }, { lat, lon }).then((address) => isCurrent && setFound({ point: keyOf({ lat, lon }), address }));
    load();
    addEventListener('online', load);
    return () => {
      isCurrent = false;
      removeEventListener('online', load);
    };
  }, [id, lat, lon]);
  if (!at) return undefined;
  return found?.point === keyOf(at) ? found.address : keptAddress(at);
}
