/** The amounts at the end of a ride. The trip service decides the charge; the passenger must know it before they pay in the car. */
export { minorOf } from '../../../shared/src/locale/currency';

/** Rounds to the smallest coin, and a half coin up. */
export function inCash(minor: number, step: number): number {
  return Math.round(minor / step) * step;
}
