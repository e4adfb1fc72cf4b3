/** The names of a city's products in the language of the console. */
import { lineName } from '../../../shared/src/trip/line-names';
import { useServedCity } from '../city/served';
import type { City } from '../live/feed';

export type ProductName = (id: string) => string;

export function useProductName(city: City): ProductName {
  const served = useServedCity(city.id);
  return (id) => lineName(served?.price_lines, city.products.find((one) => one.id === id)?.name ?? id);
}
