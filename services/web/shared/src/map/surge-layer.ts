/** Draws the cells with surge: the higher the multiplier, the deeper the red. */
import type { GeoJSONSourceSpecification, LayerSpecification } from 'maplibre-gl';
import type { Place } from '../gateway/cities';
import { MAP_FONT } from './streets';

export interface SurgeCell {
  corners: readonly Place[];
  surge_bp: number;
}

export function surgeAreas(cells: readonly SurgeCell[]): GeoJSONSourceSpecification['data'] {
  const format = new Intl.NumberFormat(document.documentElement.lang || undefined, { minimumFractionDigits: 1, maximumFractionDigits: 2 });
  const features = cells.map(({ corners, surge_bp: bp }) => ({
    type: 'Feature' as const,
    properties: { bp, label: `${format.format(bp / 10_000)}×` },
    geometry: { type: 'Polygon' as const, coordinates: [[...corners, ...corners.slice(0, 1)].map(({ lat, lon }) => [lon, lat])] },
  }));
  return { type: 'FeatureCollection', features };
}

export function surgeLayers(dark: boolean): LayerSpecification[] {
  return [
    { id: 'surge', type: 'fill', source: 'surge', paint: { 'fill-color': '#d92d20', 'fill-opacity': ['interpolate', ['linear'], ['get', 'bp'], 10_000, 0.06, 25_000, 0.36] } },
    {
      id: 'surge-labels',
      type: 'symbol',
      source: 'surge',
      layout: { 'text-field': ['get', 'label'], 'text-font': MAP_FONT, 'text-size': 16, 'text-padding': 12 },
      paint: { 'text-color': dark ? '#ffd9d4' : '#8a1208', 'text-halo-color': dark ? '#14202b' : '#ffffff', 'text-halo-width': 1.5 },
    },
  ];
}
