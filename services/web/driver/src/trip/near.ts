/** Whether the driver has reached the place of their next step. From then on, that step is the main button. */
import { metresBetween, type Place } from '../../../shared/src/gateway/cities';

const NEAR_M = 150;

/** `places` are the chosen point, and where the street comes closest to it. */
export function isNear(car: Place | undefined, places: readonly (Place | null | undefined)[]): boolean {
  return !!car && places.some((place) => !!place && metresBetween(car, place) <= NEAR_M);
}
