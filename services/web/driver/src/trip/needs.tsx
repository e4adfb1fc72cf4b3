/** What the rider of a trip needs, such as a child seat. */
import type { City } from '../../../shared/src/gateway/cities';
import { needName } from '../../../shared/src/trip/needs';

export function Needs({ city, ids }: { city: City; ids: string[] }) {
  if (ids.length === 0) return null;
  const name = (id: string) => {
    const need = city.needs.find((one) => one.id === id);
    return need ? needName(need) : id;
  };
  return <p class="needs">{ids.map(name).join(', ')}</p>;
}
