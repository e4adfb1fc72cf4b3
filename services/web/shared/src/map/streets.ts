/**
 * The streets of a map of the Protomaps basemap, and the colours of all maps. Without `glyphs` in the style, MapLibre draws texts with
 * a font of the device, so nothing is loaded from elsewhere.
 */
import type { ExpressionSpecification, LayerSpecification, SourceSpecification, SymbolLayerSpecification } from 'maplibre-gl';
import { inCell } from '../gateway/cell';
import type { Place } from '../gateway/cities';

type SymbolLayout = NonNullable<SymbolLayerSpecification['layout']>;

/** The kinds of places whose names the map shows. */
const LANDMARKS = ['conference_centre', 'hostel', 'hotel', 'mall', 'motel', 'museum', 'townhall', 'university'];
/** Those where most rides begin and end. They appear earlier. */
const STATIONS = ['aerodrome', 'bus_station', 'ferry_terminal', 'halt', 'hospital', 'stadium', 'station'];

export const MAP_FONT = ['Inter', 'system-ui', 'sans-serif'];

/** The gateway's map of a city, for the sources of a style with the name `map`. */
export const mapSource = (city: string): SourceSpecification => ({ type: 'vector', url: mapUrl(city) });

export const mapUrl = (city: string): string => `pmtiles://${location.origin}${inCell('/map.pmtiles')}?city=${city}`;

export function lineThrough(places: readonly Place[]): GeoJSON.Feature {
  return { type: 'Feature', properties: {}, geometry: { type: 'LineString', coordinates: places.map(({ lat, lon }) => [lon, lat]) } };
}

export function mapColours(dark: boolean) {
  return dark
    ? {
        water: '#0b131b', land: '#17212b', park: '#182a2a', built: '#1c2833', building: '#22303c',
        path: '#22303c', street: '#2a3946', road: '#344656', motorway: '#44586a', edge: '#121a22',
        text: '#90a3b4', landmark: '#b9a8dc', textHalo: '#131c25', cell: '#5f7d96', cellEdge: '#0b131b',
      }
    : {
        water: '#c9dae4', land: '#f4f4f1', park: '#dfe9d9', built: '#ecece8', building: '#e2e2dd',
        path: '#ffffff', street: '#ffffff', road: '#ffffff', motorway: '#fffdf6', edge: '#d5d8d8',
        text: '#5c6a76', landmark: '#65509b', textHalo: '#fbfbf9', cell: '#5b7f9b', cellEdge: '#f4f4f1',
      };
}

/** The layers, without the background. */
export function streets(colours: ReturnType<typeof mapColours>): LayerSpecification[] {
  const kind = (...kinds: string[]): ExpressionSpecification => ['in', ['get', 'kind'], ['literal', kinds]];
  const wide = (...stops: number[]): ExpressionSpecification => ['interpolate', ['exponential', 1.6], ['zoom'], ...stops] as never;
  const road = (id: string, filter: ExpressionSpecification, colour: string, width: ExpressionSpecification, minzoom = 0) =>
    ({
      id,
      type: 'line',
      source: 'map',
      'source-layer': 'roads',
      minzoom,
      filter,
      layout: { 'line-cap': 'round', 'line-join': 'round' },
      paint: { 'line-color': colour, 'line-width': width },
    }) satisfies LayerSpecification;
  const area = (id: string, layer: string, colour: string, filter?: ExpressionSpecification, minzoom = 0): LayerSpecification => ({
    id,
    type: 'fill',
    source: 'map',
    'source-layer': layer,
    minzoom,
    ...(filter ? { filter } : {}),
    paint: { 'fill-color': colour },
  });
  const label = (id: string, layer: string, minzoom: number, filter: ExpressionSpecification, layout: SymbolLayout, colour = colours.text): LayerSpecification => ({
    id,
    type: 'symbol',
    source: 'map',
    'source-layer': layer,
    minzoom,
    filter,
    layout: { 'text-field': ['get', 'name'], 'text-size': 11, 'text-font': MAP_FONT, ...layout },
    paint: { 'text-color': colour, 'text-halo-color': colours.textHalo, 'text-halo-width': 1.4 },
  });
  const alongLine: SymbolLayout = { 'symbol-placement': 'line', 'symbol-spacing': 220, 'text-padding': 1 };
  const polygon: ExpressionSpecification = ['==', ['geometry-type'], 'Polygon'];
  return [
    area('land', 'earth', colours.land, polygon),
    area('built', 'landuse', colours.built, kind('industrial', 'hospital', 'school', 'university', 'railway', 'aerodrome')),
    area('parks', 'landuse', colours.park, kind('park', 'nature_reserve', 'wood', 'grass', 'golf_course', 'cemetery', 'garden', 'forest')),
    area('water', 'water', colours.water, polygon),
    { ...road('rivers', kind('river'), colours.water, wide(11, 1, 14, 4, 18, 30), 11), 'source-layer': 'water' },
    road('paths', kind('path'), colours.path, wide(14, 0.5, 18, 3), 14),
    road('street-edges', kind('minor_road'), colours.edge, wide(12, 0.6, 14, 2.6, 18, 19), 12),
    road('road-edges', kind('major_road', 'highway'), colours.edge, wide(9, 0.8, 12, 3, 14, 5.4, 18, 26), 9),
    road('streets', kind('minor_road'), colours.street, wide(12, 0.3, 14, 1.6, 18, 16), 12),
    road('roads', kind('major_road'), colours.road, wide(8, 0.4, 12, 1.7, 14, 3.8, 18, 23)),
    road('motorways', kind('highway'), colours.motorway, wide(6, 0.5, 12, 2.4, 14, 4.4, 18, 24)),
    area('buildings', 'buildings', colours.building, polygon, 14.5),
    // Where two texts would overlap, that of the later layer is shown.
    label('house-numbers', 'buildings', 16.5, kind('address'), { 'text-field': ['get', 'addr_housenumber'], 'text-size': 10 }),
    label('landmarks', 'pois', 15, kind(...LANDMARKS), { 'text-max-width': 8, 'text-padding': 8 }, colours.landmark),
    label('street-names', 'roads', 13.5, kind('minor_road'), alongLine),
    label('road-names', 'roads', 12.5, kind('major_road', 'highway'), alongLine),
    label('stations', 'pois', 13.5, kind(...STATIONS), { 'text-size': 12, 'text-max-width': 8, 'text-padding': 6 }, colours.landmark),
    label('places', 'places', 0, ['<=', ['get', 'min_zoom'], ['+', ['zoom'], 0.4]], {
      'text-size': ['interpolate', ['linear'], ['zoom'], 10, 11, 15, 14],
      'text-padding': 14,
      'text-max-width': 7,
      'symbol-sort-key': ['get', 'sort_key'],
    }),
  ];
}
