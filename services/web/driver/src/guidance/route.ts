/** A route as guidance measures it: every point and every turn has its distance from the start. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { metresBetween, type Place } from '../../../shared/src/gateway/cities';

type Way = Schemas['WayView'];

/** A manoeuvre with OSRM's names. */
export interface Turn {
  kind: string;
  modifier: string;
  street: string;
  exit: number | undefined;
  at: Place;
  alongM: number;
}

export interface Route {
  line: readonly Place[];
  /** For each point of the line. */
  alongM: readonly number[];
  lengthM: number;
  durationS: number;
  /** What the driver must do, with the arrival as the last. Empty beyond the map. */
  turns: readonly Turn[];
}

/** The point of one segment that is nearest to a position. */
export interface Match {
  alongM: number;
  offM: number;
  bearingDeg: number;
}

/** The banner stays with a turn until the car is around the corner. */
const PASSED_M = 8;
/** A direction is taken over this length, so that a short kink does not swing the map. */
const BEARING_OVER_M = 12;

export function measureRoute({ line, duration_s: durationS, turns }: Way): Route {
  let lengthM = 0;
  const alongM = line.map((point, index) => (lengthM += metresBetween(line[index - 1] ?? point, point)));
  const measured = (turns ?? []).map(({ kind, modifier, street, exit, line_index: index }): Turn => {
    return { kind, modifier: modifier ?? 'straight', street, exit: exit ?? undefined, at: line[index]!, alongM: alongM[index]! };
  });
  return { line, alongM, lengthM, durationS, turns: measured.filter(needsAction) };
}

function needsAction({ kind, modifier }: Turn): boolean {
  return kind === 'continue' ? modifier !== 'straight' : !['depart', 'new name', 'notification'].includes(kind);
}

/** The arrival is never passed. */
export function turnsAhead({ turns }: Route, alongM: number): Turn[] {
  return turns.filter((turn) => turn.kind === 'arrive' || turn.alongM + PASSED_M > alongM);
}

export function pointAt({ line, alongM }: Route, atM: number): Place {
  const next = alongM.findIndex((metres) => metres > atM);
  if (next <= 0) return line.at(next)!;
  return between(line[next - 1]!, line[next]!, (atM - alongM[next - 1]!) / (alongM[next]! - alongM[next - 1]!));
}

export function lineFrom(route: Route, fromM: number): Place[] {
  return [pointAt(route, fromM), ...route.line.filter((_, index) => route.alongM[index]! > fromM)];
}

export function bearingAt(route: Route, atM: number): number {
  const fromM = Math.min(atM, route.lengthM - BEARING_OVER_M);
  return bearing(pointAt(route, fromM), pointAt(route, fromM + BEARING_OVER_M));
}

/** One match for each segment between two distances from the start. */
export function matches({ line, alongM }: Route, at: Place, fromM = 0, toM = Infinity): Match[] {
  return line.slice(1).flatMap((to, index) => {
    const from = line[index]!;
    const startM = alongM[index]!;
    const lengthM = alongM[index + 1]! - startM;
    if (lengthM === 0 || startM > toM || startM + lengthM < fromM) return [];
    const bearingDeg = bearing(from, to);
    const projectedM = metresBetween(from, at) * Math.cos(((bearing(from, at) - bearingDeg) * Math.PI) / 180);
    const withinM = Math.min(Math.max(projectedM, 0, fromM - startM), lengthM, toM - startM);
    return { alongM: startM + withinM, offM: metresBetween(between(from, to, withinM / lengthM), at), bearingDeg };
  });
}

/** The nearest point of what is left of a route. */
export function nearestAhead(route: Route, at: Place, fromM: number): Match | undefined {
  return matches(route, at, fromM).toSorted((a, b) => a.offM - b.offM)[0];
}

/** Degrees clockwise from north, from 0 to 360. */
export function bearing(from: Place, to: Place): number {
  const east = (to.lon - from.lon) * Math.cos((from.lat * Math.PI) / 180);
  return ((Math.atan2(east, to.lat - from.lat) * 180) / Math.PI + 360) % 360;
}

/** From -180 to 180. A turn to the right is positive. */
export function angleBetween(fromDeg: number, toDeg: number): number {
  return ((toDeg - fromDeg + 540) % 360) - 180;
}

function between(from: Place, to: Place, share: number): Place {
  return { lat: from.lat + (to.lat - from.lat) * share, lon: from.lon + (to.lon - from.lon) * share };
}
