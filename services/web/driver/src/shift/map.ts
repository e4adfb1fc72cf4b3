/** What the map shows behind the first page: the driver, the way to where they go next, where riders are expected, and surge. */
import { useMemo } from 'preact/hooks';
import { frameAround } from '../../../shared/src/places/line-ahead';
import type { MapProps } from '../../../shared/src/map/map-view';
import { endMarks, useRouteAhead } from '../../../shared/src/places/route';
import { guidedMap } from '../guidance/map';
import { position } from './position';
import type { Shift } from './shift';
import { nearestOutline, useSurge } from './surge';
import { targetOf } from '../trip/target';

export function useMap(shift: Shift): MapProps {
  const me = position.value;
  const trip = shift.trip.value;
  const guidance = shift.guide.guidance.value;
  const guided = useMemo(() => guidance && guidedMap(guidance, shift.guide.laterLine()), [guidance, shift]);
  const target = trip ? targetOf(trip).at : (shift.suggestion.value?.destination ?? null);
  const suggested = useRouteAhead(shift.city.id, me, trip ? undefined : target);
  const surge = useSurge(shift.city.id, shift.isOnline.value && !trip);
  const line = guided?.line ?? suggested;
  const marks = endMarks(trip?.state === 'IN_PROGRESS' ? 'dropoff' : 'pickup', target, line.at(-1));
  if (guided?.follow) return { city: shift.city, marks, line, show: [], follow: guided.follow };
  if (me) {
    const isMoving = (me.speed_cm_s ?? 0) > 100 && me.heading_deg !== null;
    marks.push(isMoving ? { id: 'car', at: me, look: 'car', headingDeg: me.heading_deg! } : { id: 'me', at: me, look: 'me' });
  }
  return { city: shift.city, marks, line, surge, show: frameAround([me, ...(guided?.show ?? [target, ...line]), ...(me ? nearestOutline(surge, me) : [])]) };
}
