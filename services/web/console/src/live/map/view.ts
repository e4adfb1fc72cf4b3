/** Which part of the city the map shows: the first view, the view in the address, and the room that the details leave. */
import { LngLatBounds, type Map as MapLibreMap, type PaddingOptions } from 'maplibre-gl';
import type { Place } from '../../../../shared/src/gateway/cities';
import { isCalm } from '../../../../shared/src/page/motion';
import type { City } from '../feed';

/** The share of the rides that begin within the first view of the map. */
const BUSY_SHARE = 0.97;
/** The room around what is shown, in pixels. Waiting times stand above their places, and the buttons to zoom at the left. */
export const PADDING = { left: 56, right: 44, top: 44, bottom: 28 } as const;

/** `LATITUDE,LONGITUDE` at the beginning of a parameter of the address. */
export function placeIn(text: string | null): Place | undefined {
  const [lat = NaN, lon = NaN] = (text ?? '').split(',').map(Number);
  return Math.abs(lat) < 86 && Math.abs(lon) <= 180 ? { lat, lon } : undefined;
}

/** The page's address can contain the view as `at=LATITUDE,LONGITUDE,ZOOM`. */
export function viewIn(text: string | null): { center: Place; zoom: number } | undefined {
  const center = placeIn(text);
  const zoom = Number(text?.split(',')[2]);
  return center && zoom >= 0 ? { center, zoom } : undefined;
}

export function viewText(map: MapLibreMap): string {
  const { lat, lng } = map.getCenter();
  return [lat.toFixed(4), lng.toFixed(4), map.getZoom().toFixed(1)].join(',');
}

/** The part of the city where nearly all rides begin: west, south, east, north. */
export function busyArea(city: City): [number, number, number, number] {
  const cells = city.cells.toSorted((a, b) => b.rides_per_day - a.rides_per_day);
  const all = cells.reduce((sum, cell) => sum + cell.rides_per_day, 0);
  let left = all * BUSY_SHARE;
  const corners = cells.flatMap((cell) => {
    const isNeeded = left > 0;
    left -= cell.rides_per_day;
    return isNeeded ? cell.ring : [];
  });
  if (corners.length === 0) return city.area as [number, number, number, number];
  const lons = corners.map((corner) => corner[0]!);
  const lats = corners.map((corner) => corner[1]!);
  return [Math.min(...lons), Math.min(...lats), Math.max(...lons), Math.max(...lats)];
}

/** On a wide screen, the details lie on the right side of the map. */
export function paddingOf(map: MapLibreMap): Required<PaddingOptions> {
  const holder = map.getContainer();
  const frame = holder.getBoundingClientRect();
  const details = holder.parentElement?.querySelector('.details')?.getBoundingClientRect();
  const covered = details && details.top < frame.bottom - 1 ? Math.max(frame.right - details.left, 0) : 0;
  return { ...PADDING, right: PADDING.right + Math.min(covered, frame.width / 2) };
}

/** Moves the map if one of the places is outside or below the details. It zooms only out. */
export function bringIntoView(map: MapLibreMap, places: readonly Place[]): void {
  const padding = paddingOf(map);
  const { clientWidth: width, clientHeight: height } = map.getContainer();
  const isSeen = (place: Place) => {
    const { x, y } = map.project(place);
    return x >= padding.left && x <= width - padding.right && y >= padding.top && y <= height - padding.bottom;
  };
  if (!places.every(isSeen)) fit(map, places, map.getZoom());
}

/** Shows these places in the part of the map that the details leave free. */
export function fit(map: MapLibreMap, places: readonly Place[], maxZoom: number, animate = !isCalm()): void {
  const bounds = places.reduce((all, place) => all.extend(place), new LngLatBounds());
  map.fitBounds(bounds, { padding: paddingOf(map), maxZoom, linear: true, animate });
}
