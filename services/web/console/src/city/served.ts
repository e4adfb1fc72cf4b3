/** What a city offers: ways to pay, seats, needs and extras. The live map's city has only what the map needs. */
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { useLoaded } from '../parts/data/load';

export type ServedCity = Schemas['ServedCity'];

export function useServedCity(id: string): ServedCity | undefined {
  return useLoaded('cities', () => get('/v1/cities')).value?.cities.find((city) => city.id === id);
}
