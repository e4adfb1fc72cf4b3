/** The price of a ride whose driven way decides it, while the ride goes on. */
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import type { Trip } from '../shift/shift';

const REFRESH_MS = 10_000;

export function useDrivenPrice(trip: Trip): Schemas['DrivenPriceView'] | undefined {
  const [driven, setDriven] = useState<Schemas['DrivenPriceView']>();
  const isByWay = !!trip.meter?.is_by_way;
  useEffect(() => {
    if (!isByWay) return undefined;
    const stop = new AbortController();
    let timer = 0;
    const load = async () => {
      // Without a network, the last price stays.
      await get('/v1/trips/{id}/driven-price', { id: trip.id, signal: stop.signal }).then(setDriven, () => undefined);
      if (!stop.signal.aborted) timer = window.setTimeout(load, REFRESH_MS);
    };
    void load();
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [trip.id, isByWay]);
  return isByWay ? driven : undefined;
}
