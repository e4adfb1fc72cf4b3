/** Makes the console write distances in the unit of the city that it shows. */
import { useEffect } from 'preact/hooks';
import { setCountry } from '../../../shared/src/locale/units';
import { useServedCity } from '../city/served';

export function useCityUnit(id: string): void {
  const country = useServedCity(id)?.country;
  useEffect(() => setCountry(country), [country]);
}
