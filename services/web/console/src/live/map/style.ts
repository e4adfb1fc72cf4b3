/**
 * The style of the map. With the city's own map it shows streets, otherwise the cells where rides begin. Without `glyphs`,
 * MapLibre draws texts with a font of the device, so nothing is loaded from elsewhere.
 */
import type { ExpressionSpecification, LayerSpecification, StyleSpecification } from 'maplibre-gl';
import { MAP_FONT, mapColours, mapSource, streets } from '../../../../shared/src/map/streets';
import { decimal } from '../../locale/language';
import { SURGE } from './colours';
import type { City, SurgeArea } from '../feed';

type Features = GeoJSON.FeatureCollection;

/** The name of the picture behind a multiplier, which `surgeChip` makes. */
export const SURGE_CHIP = 'surge-chip';

export function mapStyle(city: City, dark: boolean, surge: readonly SurgeArea[]): StyleSpecification {
  const colours = mapColours(dark);
  const ground = city.has_map ? streets(colours) : cells(colours, dark);
  return {
    version: 8,
    sources: {
      surge: { type: 'geojson', data: surgeCells(surge) },
      ...(city.has_map
        ? { map: mapSource(city.id) }
        : { rides: { type: 'geojson', data: rideCells(city) } }),
    },
    layers: [
      { id: 'background', type: 'background', paint: { 'background-color': colours.land } },
      ...ground.filter((layer) => layer.type !== 'symbol'),
      surgeFill(dark),
      ...ground.filter((layer) => layer.type === 'symbol'),
      surgeNumbers(dark),
    ],
  };
}

/** For a city without a map. The cells where rides begin have the shape of the city. */
function cells(colours: ReturnType<typeof mapColours>, dark: boolean): LayerSpecification[] {
  const opacity = dark ? [0.12, 0.75] : [0.14, 0.65];
  return [
    {
      id: 'rides',
      type: 'fill',
      source: 'rides',
      paint: {
        'fill-color': colours.cell,
        'fill-opacity': ['interpolate', ['linear'], ['get', 'share'], 0, opacity[0]!, 1, opacity[1]!],
        'fill-antialias': false,
      },
    },
    { id: 'ride-edges', type: 'line', source: 'rides', paint: { 'line-color': colours.cellEdge, 'line-width': ['interpolate', ['linear'], ['zoom'], 10, 1, 15, 5] } },
  ];
}

function surgeFill(dark: boolean): LayerSpecification {
  const { range, opacity } = SURGE;
  const strength = (share: number): ExpressionSpecification => ['interpolate', ['linear'], ['get', 'times'], range[0], opacity[0] * share, range[1], opacity[1] * share];
  return {
    id: 'surge',
    type: 'fill',
    source: 'surge',
    filter: ['==', ['geometry-type'], 'Polygon'],
    paint: {
      'fill-color': dark ? SURGE.dark : SURGE.light,
      // Near the streets, one cell fills the screen, and must not hide them.
      'fill-opacity': ['interpolate', ['linear'], ['zoom'], 12.5, strength(1), 14.5, strength(0.35)],
    },
  };
}

function surgeNumbers(dark: boolean): LayerSpecification {
  return {
    id: 'surge-numbers',
    type: 'symbol',
    source: 'surge',
    minzoom: 10.5,
    filter: ['==', ['geometry-type'], 'Point'],
    layout: {
      'text-field': ['get', 'text'],
      'text-size': 11,
      'text-font': MAP_FONT,
      'icon-image': SURGE_CHIP,
      'icon-padding': 8,
      // Where two would overlap, the higher multiplier is shown.
      'symbol-sort-key': ['-', ['get', 'times']],
    },
    paint: { 'text-color': dark ? '#ffc2b5' : '#96200e' },
  };
}

/** The rounded ground of a multiplier, with two pixels for each pixel of the page. */
export function surgeChip(dark: boolean): ImageData {
  const pen = Object.assign(document.createElement('canvas'), { width: 72, height: 36 }).getContext('2d')!;
  pen.lineCap = 'round';
  pen.lineWidth = 34;
  pen.strokeStyle = dark ? '#351c1a' : '#fff6f3';
  pen.moveTo(18, 18);
  pen.lineTo(54, 18);
  pen.stroke();
  return pen.getImageData(0, 0, 72, 36);
}

/** Each cell, and its middle. A text in a cell would appear once in each tile that the cell touches. */
export function surgeCells(surge: readonly SurgeArea[]): Features {
  const { features } = polygons(surge, (area) => ({ times: area.surge_bp / 10_000 }));
  const middles = surge.map(({ ring, surge_bp }): GeoJSON.Feature => {
    const corners = ring.slice(1);
    const middle = (axis: number) => corners.reduce((sum, corner) => sum + corner[axis]!, 0) / corners.length;
    const times = surge_bp / 10_000;
    return { type: 'Feature', geometry: { type: 'Point', coordinates: [middle(0), middle(1)] }, properties: { times, text: `${decimal(times)}×` } };
  });
  return { type: 'FeatureCollection', features: [...features, ...middles] };
}

function rideCells(city: City): Features {
  const most = Math.max(...city.cells.map((cell) => cell.rides_per_day), 1);
  // The root shows the differences between quiet cells.
  return polygons(city.cells, (cell) => ({ share: Math.sqrt(cell.rides_per_day / most) }));
}

function polygons<T extends { ring: number[][] }>(areas: readonly T[], properties: (area: T) => GeoJSON.GeoJsonProperties): Features {
  const features = areas.map((area) => ({
    type: 'Feature' as const,
    geometry: { type: 'Polygon' as const, coordinates: [area.ring] },
    properties: properties(area),
  }));
  return { type: 'FeatureCollection', features };
}
