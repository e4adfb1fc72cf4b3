/** The way of a ride along the streets, for maps. Without one, for example without a network, maps show only the two ends. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { get } from '../gateway/api';
import { metresBetween, type Place } from '../gateway/cities';
import { lineAhead } from './line-ahead';
import type { Mark } from '../map/small-map';

type Point = Place | null | undefined;

const NO_LINE: readonly Place[] = [];
/** A way that could not be loaded is requested again after this time. */
const RETRY_MS = 10_000;
/** The same while the city reads its streets. */
const READING_MS = 1_000;
/** A car that has left its way gets a new one, at most once in this time. */
const REROUTE_MS = 5_000;
/** If the car stops farther from a place than this, people are told where. */
const MEETING_POINT_FROM_M = 60;

const text = (place: Point) => (place ? `${place.lat.toFixed(6)},${place.lon.toFixed(6)}` : '');

/** The way through these points. It is the same array as long as they are the same, also if the gateway has sent them again. */
function useLine(city: string, points: readonly Point[]): readonly Place[] {
  const wanted = points.every(Boolean) ? points.map(text).join(' ') : '';
  const [found, setFound] = useState({ wanted: '', line: NO_LINE });
  useEffect(() => {
    if (!wanted) return undefined;
    const ends = wanted.split(' ');
    const stop = new AbortController();
    let timer = 0;
    const leg = async (to: string, at: number) => (await get('/v1/route', { query: { city, from: ends[at], to }, signal: stop.signal })).line;
    const load = () =>
      Promise.all(ends.slice(1).map(leg)).then(
        (legs) => {
          if (legs.every((line) => line.length > 0)) setFound({ wanted, line: legs.flat() });
          else if (!stop.signal.aborted) timer = window.setTimeout(load, READING_MS);
        },
        (error: { status?: number }) => {
          const isTemporary = !error.status || error.status === 429 || error.status >= 500;
          if (isTemporary && !stop.signal.aborted) timer = window.setTimeout(load, RETRY_MS);
        },
      );
    void load();
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [city, wanted]);
  return found.wanted === wanted ? found.line : NO_LINE;
}

/** The `line` of a ride through its stops, and the places to `show`: its two ends and everything between them. */
export function useRoute(city: string, from: Point, to: Point, stops: readonly Place[] = NO_LINE): { line: readonly Place[]; show: readonly Place[] } {
  const points = [from, ...stops, to];
  const line = useLine(city, points);
  const known = JSON.stringify(points.flatMap((point) => (point ? [{ lat: point.lat, lon: point.lon }] : [])));
  return useMemo(() => ({ line, show: [...(JSON.parse(known) as Place[]), ...line] }), [line, known]);
}

/** A mark for each stop, with its number. */
export function stopMarks(stops: readonly Place[]): Mark[] {
  return stops.map(({ lat, lon }, index) => ({ id: `stop ${index}`, at: { lat, lon }, look: 'stop', label: String(index + 1) }));
}

/** The dots of the walk from a place to where the car stops. */
const WALK_DOTS = 5;

/** The mark of an end of a ride, on the street where the car `stops`. From a place in a park, dots lead there. */
export function endMarks(look: 'pickup' | 'dropoff', place: Point, stop: Point, label = ''): Mark[] {
  if (!place) return [];
  const at = stop ?? place;
  const dots = Array.from({ length: walkM(place, stop) ? WALK_DOTS : 0 }, (_, index): Mark => {
    const share = index / WALK_DOTS;
    return { id: `${look} walk ${index}`, look: 'walk', at: { lat: place.lat + (at.lat - place.lat) * share, lon: place.lon + (at.lon - place.lon) * share } };
  });
  return [...dots, { id: look, at, look, label }];
}

/** The marks of a whole ride. */
export function rideMarks({ pickup, stops, dropoff }: { pickup: Point; stops: readonly Place[]; dropoff: Point }, line: readonly Place[]): Mark[] {
  return [...stopMarks(stops), ...endMarks('pickup', pickup, line[0]), ...endMarks('dropoff', dropoff, line.at(-1))];
}

/** The way from a car to where it goes. It gets shorter while the car drives. */
export function useRouteAhead(city: string, car: Point, to: Point): readonly Place[] {
  const end = text(to);
  const [start, setStart] = useState<{ at: Place; end: string; since: number }>();
  const isCurrent = start?.end === end;
  const line = useLine(city, [isCurrent ? start.at : undefined, to]);
  const lat = car?.lat;
  const lon = car?.lon;
  const ahead = useMemo(() => (lat === undefined || lon === undefined ? undefined : lineAhead(line, { lat, lon })), [line, lat, lon]);
  const isLost = line.length > 0 && !ahead;
  useEffect(() => {
    if (lat === undefined || lon === undefined || !end) return;
    const now = performance.now();
    const at = { lat, lon };
    // A car far from every street is never on its way, so it must also have moved.
    const needsNew = isCurrent && isLost && now - start.since > REROUTE_MS && metresBetween(start.at, at) > MEETING_POINT_FROM_M;
    if (!isCurrent || needsNew) setStart({ at, end, since: now });
  }, [lat, lon, end, isCurrent, isLost, start]);
  return ahead ?? NO_LINE;
}

/** How far it is from a place to where the car stops for it, if that is worth telling. */
export function walkM(place: Point, stop: Point): number | undefined {
  const metres = place && stop ? metresBetween(place, stop) : 0;
  return metres > MEETING_POINT_FROM_M ? metres : undefined;
}
