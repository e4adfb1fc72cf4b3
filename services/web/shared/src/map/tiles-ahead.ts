/** Loads the tiles along a route before the car reaches them, so that the map has its streets in a dead spot. */
import { metresBetween, type Place } from '../gateway/cities';

/** About 15 km of a route. The map would load them on the way anyway. */
const TILES_MAX = 48;
/** How far beside the route the map reaches, in degrees of latitude: about 250 m. */
const MARGIN_DEG = 0.0023;
const SAMPLE_M = 200;

/** `z/x/y` of the tiles beside a line, in the order in which a car reaches them. */
export function tilesAlong(line: readonly Place[], zoom: number): string[] {
  const tiles = new Set<string>();
  for (const { lat, lon } of samples(line)) {
    const eastDeg = MARGIN_DEG / Math.cos((lat * Math.PI) / 180);
    for (const north of [-MARGIN_DEG, MARGIN_DEG]) {
      for (const east of [-eastDeg, eastDeg]) tiles.add(tileAt({ lat: lat + north, lon: lon + east }, zoom));
    }
    if (tiles.size >= TILES_MAX) break;
  }
  return [...tiles];
}

function* samples(line: readonly Place[]): Generator<Place> {
  for (const [index, to] of line.entries()) {
    const from = line[index - 1] ?? to;
    const count = Math.ceil(metresBetween(from, to) / SAMPLE_M) || 1;
    for (let step = 1; step <= count; step++) yield { lat: from.lat + ((to.lat - from.lat) * step) / count, lon: from.lon + ((to.lon - from.lon) * step) / count };
  }
}

function tileAt({ lat, lon }: Place, zoom: number): string {
  const x = (lon + 180) / 360;
  const y = (1 - Math.asinh(Math.tan((lat * Math.PI) / 180)) / Math.PI) / 2;
  return [zoom, Math.floor(x * 2 ** zoom), Math.floor(y * 2 ** zoom)].join('/');
}
