/** The part of a way that a car has not driven yet. */
import type { Place } from '../gateway/cities';

/** A car that is farther from the line has taken another way. */
const OFF_LINE_M = 80;
const DEGREE_M = 111_195;

/** It begins at the point of the line that is nearest to the car. Returns nothing if the car is not on the line. */
export function lineAhead(line: readonly Place[], car: Place): Place[] | undefined {
  const shrink = Math.cos((car.lat * Math.PI) / 180);
  let best: { metres: number; next: number; at: Place } | undefined;
  for (let next = 1; next < line.length; next += 1) {
    const from = line[next - 1]!;
    const to = line[next]!;
    const east = (to.lon - from.lon) * shrink;
    const north = to.lat - from.lat;
    const along = (car.lon - from.lon) * shrink * east + (car.lat - from.lat) * north;
    const share = Math.min(1, Math.max(0, along / (east * east + north * north) || 0));
    const at = { lat: from.lat + north * share, lon: from.lon + (to.lon - from.lon) * share };
    const metres = Math.hypot((at.lon - car.lon) * shrink, at.lat - car.lat) * DEGREE_M;
    if (metres < (best?.metres ?? OFF_LINE_M)) best = { metres, next, at };
  }
  return best && [best.at, ...line.slice(best.next)];
}

/** A thousandth of a degree is about 100 m. */
const STEPS_PER_DEGREE = 1_000;

/** Two corners around these places. They change in steps, so that a map that follows a car is still most of the time. */
export function frameAround(places: readonly (Place | null | undefined)[]): Place[] {
  const known = places.filter((place) => place != null);
  if (known.length === 0) return [];
  const corner = (pick: (...values: number[]) => number, round: (value: number) => number) => ({
    lat: round(pick(...known.map((place) => place.lat)) * STEPS_PER_DEGREE) / STEPS_PER_DEGREE,
    lon: round(pick(...known.map((place) => place.lon)) * STEPS_PER_DEGREE) / STEPS_PER_DEGREE,
  });
  return [corner(Math.min, Math.floor), corner(Math.max, Math.ceil)];
}
