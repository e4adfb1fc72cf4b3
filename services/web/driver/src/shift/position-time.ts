/** Puts the times of positions on the phone's own clock. */

/** A browser returns no position that is older, so such a time is on another clock. Safari on a Mac counts from 2001. */
const OTHER_CLOCK_MS = 10 * 60_000;

/** When a position was found. `reported` is its time as the browser gives it, and `now` the time of the phone. */
export function positionTime(reported: number, now: number): number {
  return Math.abs(now - reported) < OTHER_CLOCK_MS ? Math.min(Math.round(reported), now) : now;
}
