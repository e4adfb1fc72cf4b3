/** What the map shows during guidance: the rest of the route, and the car on it. */
import type { Place } from '../../../shared/src/gateway/cities';
import type { MapProps } from '../../../shared/src/map/map-view';
import type { Guidance } from './guide';
import { bearingAt, lineFrom, nearestAhead, pointAt, turnsAhead } from './route';

/** The map is closest before a turn, and shows more of a fast road. */
const ZOOM = { turn: 16.2, street: 15.7, fast: 15 };
const TURN_NEAR_M = 250;
const FAST_M_S = 20;

/** Without turns, the map shows the whole way. A driver who is off the route and gets no new one sees where to return to it. */
export function guidedMap({ drive, failure }: Guidance, later: readonly Place[]): Pick<MapProps, 'line' | 'show' | 'follow'> | undefined {
  if (!drive) return undefined;
  const { route, progress } = drive;
  const { state, alongM, speedMS } = progress;
  // The car glides to its position for a second, and the line must reach back to it.
  const line = lineFrom(route, Math.max(0, alongM - speedMS));
  const [turn] = turnsAhead(route, alongM);
  if (!turn) return { line, show: line };
  if (state === 'off' && failure) {
    const backM = nearestAhead(route, progress.car, alongM)?.alongM ?? alongM;
    return { line, show: [pointAt(route, backM), pointAt(route, backM + TURN_NEAR_M)] };
  }
  const zoom = turn.alongM - alongM < TURN_NEAR_M ? ZOOM.turn : speedMS > FAST_M_S ? ZOOM.fast : ZOOM.street;
  const at = state === 'on' ? pointAt(route, alongM) : progress.car;
  const headingDeg = state === 'off' ? progress.headingDeg : bearingAt(route, alongM);
  return { line, show: [], follow: { at, headingDeg, zoom, ahead: [...line, ...later] } };
}
