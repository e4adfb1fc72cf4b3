/**
 * Decides how far along its route a car is, and whether it has left it. Pure: the caller passes each position.
 *
 * A position is matched only with the part of the route that the car can have reached, so a street that the route passes twice is not
 * confused. Positions that do not match are strays. They change nothing until together they look like a drive, or stay far away.
 */
import { metresBetween } from '../../../shared/src/gateway/cities';
import type { Position } from '../shift/position';
import { angleBetween, bearing, matches, type Match, type Route } from './route';

export interface Progress {
  /** `approaching` until the car first is on the route, for example in a car park. */
  state: 'approaching' | 'on' | 'off';
  alongM: number;
  furthestM: number;
  /** The last position that was believed. */
  car: Position;
  speedMS: number;
  /** Known only while the car moves. */
  headingDeg: number | undefined;
  /** The positions of the last seconds, oldest first. Those after `car` are strays. */
  trail: readonly Position[];
  /** The length of the step to the first stray. */
  leapM: number;
}

/** Where a car faces, whatever its route. */
export interface Course {
  trail: readonly Position[];
  /** The last direction in which it drove, and where that was. */
  last: { headingDeg: number; at: Position } | undefined;
}

/** Half of a wide street. The accuracy of the position is added. */
const ON_ROUTE_M = 20;
/** A position from the mobile network says nothing about the street. */
const USELESS_ACCURACY_M = 100;
/** How far a car can seem to roll back. */
const BACK_M = 5;
/** How much faster than before a car can be, and the error of a position along the street. */
const SPEED_GAIN_M_S = 15;
const AHEAD_M = 15;
const MOVING_M_S = 2;
/** A shorter step has no reliable direction. */
const HEADING_STEP_M = 8;
/** How long strays must agree if the car drove to them, and if the position jumped there. */
const CONFIRM_MS = 2_000;
export const CONFIRM_JUMP_MS = 7_000;
/** A drive leads at least this far from the last position that was believed, and is this straight. */
const DRIVE_M = 15;
const STRAIGHTNESS = 0.8;
/** The same for a drive around a corner. A position that scatters goes back and forth. */
const CORNER_STRAIGHTNESS = 0.6;
/** The position of a car that stands among houses can drift this far. */
const DRIFT_M = 100;

/** Many phones report no heading, and none does at a red light. A car that has crept farther than `ON_ROUTE_M` may have turned. */
export function steer(before: Course | undefined, at: Position): Course {
  if (before && at.accuracy_m > USELESS_ACCURACY_M) return before;
  const trail = since([...(before?.trail ?? []), at], CONFIRM_MS);
  const headingDeg = reportedHeading(at) ?? (isDrive(trail) && !stands(at) ? bearing(trail[0]!, at) : undefined);
  if (headingDeg !== undefined) return { trail, last: { headingDeg, at } };
  return { trail, last: before?.last && metresBetween(before.last.at, at) <= ON_ROUTE_M ? before.last : undefined };
}

/** `nearM` is where the car was last, if the route is resumed. */
export function begin(route: Route, car: Position, nearM = 0): Progress {
  const headingDeg = reportedHeading(car);
  const match = best(matches(route, car), car, nearM, headingDeg);
  const alongM = match?.alongM ?? nearM;
  return { state: match ? 'on' : 'approaching', alongM, furthestM: alongM, car, speedMS: (car.speed_cm_s ?? 0) / 100, headingDeg, trail: [car], leapM: 0 };
}

export function advance(route: Route, before: Progress, at: Position): Progress {
  if (at.accuracy_m > USELESS_ACCURACY_M) return before;
  const trailed = { ...before, trail: since([...before.trail, at], CONFIRM_JUMP_MS) };
  return (before.state === 'off' ? undefined : follow(route, trailed, at)) ?? stray(route, trailed, at);
}

function follow(route: Route, before: Progress, at: Position): Progress | undefined {
  const seconds = Math.max(0, at.at - before.car.at) / 1000;
  const stepM = metresBetween(before.car, at);
  const reachM = before.alongM + AHEAD_M + (before.speedMS + SPEED_GAIN_M_S) * seconds;
  const headingDeg = reportedHeading(at) ?? (stepM >= HEADING_STEP_M && !stands(at) ? bearing(before.car, at) : undefined);
  const match = best(matches(route, at, before.furthestM - BACK_M, reachM), at, before.alongM + stepM, headingDeg);
  if (!match) return undefined;
  // The distance to the next turn does not flicker at a red light.
  const alongM = stands(at) && Math.abs(match.alongM - before.alongM) < ON_ROUTE_M * 2 ? before.alongM : match.alongM;
  // Phones repeat positions, so the speed is an average over some seconds.
  const weight = Math.min(1, seconds / 3);
  const speedMS = at.speed_cm_s === null ? before.speedMS * (1 - weight) + Math.max(0, alongM - before.alongM) / Math.max(seconds, 3) : at.speed_cm_s / 100;
  return { ...before, state: 'on', alongM, furthestM: Math.max(before.furthestM, alongM), car: at, speedMS, headingDeg };
}

function stray(route: Route, before: Progress, at: Position): Progress {
  const { trail } = before;
  const strays = before.state === 'off' ? trail : trail.slice(trail.indexOf(before.car) + 1);
  const leapM = strays.length === 1 ? metresBetween(before.car, at) : before.leapM;
  const latest = since(strays, CONFIRM_MS);
  const isDriving = isDrive(latest) && !stands(at);
  const headingDeg = reportedHeading(at) ?? (isDriving ? bearing(latest[0]!, at) : undefined);
  const speedMS = isDriving ? (metresBetween(latest[0]!, at) * 1000) / spanMs(latest) : 0;
  const awayM = metresBetween(before.car, at);
  const waiting = { ...before, leapM };
  const believed = { ...waiting, car: at, headingDeg, speedMS };

  // The car is at another part of the route: it has come back, or taken a short cut.
  if (isDriving || (isStay(latest) && (awayM > ON_ROUTE_M * 2 || before.state === 'off'))) {
    const match = best(matches(route, at).filter((one) => !isOpposed(one, headingDeg)), at, before.alongM, headingDeg);
    if (match) return { ...believed, state: 'on', alongM: match.alongM, furthestM: match.alongM };
  }
  if (before.state === 'off') return believed;
  const hasJumped = leapM > 2 * Math.max(...steps(strays)) + HEADING_STEP_M;
  const hasDrivenOff = isDriving && awayM >= DRIVE_M && straightness(trail) >= CORNER_STRAIGHTNESS && (!hasJumped || spanMs(strays) >= CONFIRM_JUMP_MS);
  const isElsewhere = awayM > DRIFT_M && spanMs(strays) >= CONFIRM_JUMP_MS && strays.every((one) => metresBetween(one, at) < DRIFT_M / 2);
  return hasDrivenOff || isElsewhere ? { ...believed, state: 'off' } : waiting;
}

/** Of several streets within reach, the car is on the one that continues its drive. */
function best(all: readonly Match[], at: Position, expectedM: number, headingDeg: number | undefined): Match | undefined {
  const cost = (match: Match): number => match.offM + Math.abs(match.alongM - expectedM) / 5 + (isOpposed(match, headingDeg) ? ON_ROUTE_M : 0);
  return all.filter((match) => match.offM <= ON_ROUTE_M + at.accuracy_m).toSorted((a, b) => cost(a) - cost(b))[0];
}

function isOpposed({ bearingDeg }: Match, headingDeg: number | undefined): boolean {
  return headingDeg !== undefined && Math.abs(angleBetween(bearingDeg, headingDeg)) > 60;
}

function isDrive(track: readonly Position[]): boolean {
  const netM = metresBetween(track[0]!, track.at(-1)!);
  const lengths = steps(track);
  // One long step among short ones is a jump.
  const isEven = lengths.length === 1 || Math.max(...lengths) <= netM * 0.7;
  return spanMs(track) >= CONFIRM_MS && isEven && netM >= (MOVING_M_S * spanMs(track)) / 1000 && straightness(track) >= STRAIGHTNESS;
}

/** 1 for a straight track, and near 0 for one that ends where it began. */
function straightness(track: readonly Position[]): number {
  return metresBetween(track[0]!, track.at(-1)!) / steps(track).reduce((sum, step) => sum + step, 0);
}

function isStay(track: readonly Position[]): boolean {
  return spanMs(track) >= CONFIRM_MS && steps(track).every((step) => step < HEADING_STEP_M);
}

/** The shortest end of a track that covers this time, or all of it. */
function since(track: readonly Position[], ms: number): readonly Position[] {
  return track.slice(Math.max(0, track.findLastIndex((one) => track.at(-1)!.at - one.at >= ms)));
}

function steps(track: readonly Position[]): number[] {
  return track.slice(1).map((to, index) => metresBetween(track[index]!, to));
}

function spanMs(track: readonly Position[]): number {
  return track.at(-1)!.at - track[0]!.at;
}

/** A phone measures its speed by the Doppler shift, which does not drift with its position. */
function stands({ speed_cm_s: speed }: Position): boolean {
  return speed !== null && speed < 50;
}

export function reportedHeading({ heading_deg: heading, speed_cm_s: speed }: Position): number | undefined {
  return heading !== null && Number.isFinite(heading) && (speed ?? 0) >= MOVING_M_S * 100 ? heading : undefined;
}
