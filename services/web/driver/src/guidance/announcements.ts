/** Decides when a turn is spoken: when it becomes the next one, in time to change lanes, and just before it. Pure. */
import { metresBetween } from '../../../shared/src/gateway/cities';
import type { Progress } from './progress';
import { turnsAhead, type Route, type Turn } from './route';

export interface Announcement {
  turn: Turn;
  stage: 'far' | 'near' | 'now';
  distanceM: number;
  /** A turn that follows too soon for an announcement of its own. */
  following: Turn | undefined;
}

/** A stage begins at this distance, or this time before the turn if that is earlier. */
const NOW = { metres: 35, seconds: 5 };
const NEAR = { metres: 200, seconds: 25 };
/** Also the distance within which the screen shows the turn after the next. */
const FOLLOWING_M = 100;
/** The car has arrived this close to the end. */
export const ARRIVED_M = 25;
/** A new route can have the same turn at a slightly different point. */
const SAME_TURN_M = 5;

/** What to say at this point, if anything. `last` can be from the route before. */
export function announce(route: Route, { state, alongM, speedMS }: Progress, last: Announcement | undefined): Announcement | undefined {
  const ahead = turnsAhead(route, alongM);
  const [turn] = ahead;
  if (!turn || state === 'off') return undefined;
  const distanceM = turn.alongM - alongM;
  const isWithin = ({ metres, seconds }: typeof NOW): boolean => distanceM <= Math.max(metres, speedMS * seconds);
  const isNow = turn.kind === 'arrive' ? state === 'on' && distanceM <= ARRIVED_M : isWithin(NOW);
  const stage = isNow ? 'now' : isWithin(NEAR) ? 'near' : 'far';
  const next = { turn, stage, distanceM, following: followingTurn(ahead) } as const;
  return isNews(next, last) ? next : undefined;
}

function isNews({ turn, stage, distanceM }: Announcement, last: Announcement | undefined): boolean {
  // The entry into a roundabout has named its exit.
  if (isExit(turn) && stage !== 'now') return false;
  if (!last) return true;
  if (!isSame(turn, last.turn)) return stage === 'now' || !isSame(turn, last.following);
  if (last.stage === 'now') return false;
  return stage === 'now' || (stage === 'near' && last.stage === 'far' && distanceM < last.distanceM / 2);
}

export function followingTurn([next, ...later]: readonly Turn[]): Turn | undefined {
  return later.find((turn) => !isExit(turn) && turn.alongM - next!.alongM <= FOLLOWING_M);
}

function isExit({ kind }: Turn): boolean {
  return kind.startsWith('exit ');
}

function isSame(turn: Turn, other: Turn | undefined): boolean {
  return !!other && turn.kind === other.kind && turn.modifier === other.modifier && metresBetween(turn.at, other.at) < SAME_TURN_M;
}
