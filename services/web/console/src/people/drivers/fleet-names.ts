/** The names of partner fleets, which drivers know only by their ids. */
import { get } from '../../../../shared/src/gateway/api';
import { useLoaded } from '../../parts/data/load';

/** Asks only if a name is needed. Meanwhile, a fleet has its id, which its operators have chosen. */
export function useFleetNames(isNeeded: boolean): (id: string) => string {
  const { value } = useLoaded(isNeeded ? 'fleets' : undefined, (stop) => get('/v1/operator/fleets', { signal: stop }));
  return (id) => value?.fleets.find((fleet) => fleet.id === id)?.name ?? id;
}
