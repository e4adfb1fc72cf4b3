/**
 * A small map for one person: places, cars that glide, and the line of a way. It shows the city's own map, or without one the
 * cells where rides begin. map-view.tsx loads this file when it needs it, because MapLibre is larger than the rest of an app.
 */
import { Map as MapLibreMap, Marker, type GeoJSONSource, type LineLayerSpecification, type LngLatLike, type StyleSpecification } from 'maplibre-gl';
import 'maplibre-gl/dist/maplibre-gl.css';
import type { City, Place } from '../gateway/cities';
import { isWithin, metresBetween } from '../gateway/cities';
import { isCalm } from '../page/motion';
import { Follower, type Followed } from './follow';
import { keepTiles } from './setup';
import { lineThrough, mapColours, mapSource, mapUrl, streets } from './streets';
import { surgeAreas, surgeLayers, type SurgeCell } from './surge-layer';
import { tilesAlong } from './tiles-ahead';

/** Something on the map. Its CSS class is `mark-` and the look. */
export interface Mark {
  id: string;
  at: Place;
  look: 'pickup' | 'stop' | 'dropoff' | 'walk' | 'car' | 'free-car' | 'me';
  headingDeg?: number;
  /** A text beside it, such as the time until a car arrives. */
  label?: string;
  /** Puts the label below the mark, where it would cover another one above. */
  isLabelBelow?: boolean;
  /** Whether the place is the last one that is known, and may be wrong by now. */
  isOld?: boolean;
}

/** A street between two junctions that is closed, or that an operator has chosen to close. */
export interface ClosedStreet {
  line: readonly Place[];
  isChosen: boolean;
}

/** What the map needs of a city. */
type Area = Pick<City, 'id' | 'area' | 'cells' | 'has_map'>;

/** How far the map reaches below panels and bars, in pixels. */
export interface Insets {
  top: number;
  right: number;
  bottom: number;
  left: number;
}

/** A car drives this long from one reported position to the next. */
const GLIDE_MS = 2000;
/** A car that is further away than this has not driven there. */
const JUMP_M = 1500;
const EDGE_PX = 56;
const CLOSEST_ZOOM = 15;

const lngLat = ({ lat, lon }: Place): [number, number] => [lon, lat];

interface MovingMarker {
  marker: Marker;
  from: Place;
  to: Place;
  since: number;
}

export class SmallMap {
  private readonly map: MapLibreMap;
  private readonly marks = new Map<string, MovingMarker>();
  private line: readonly Place[] = [];
  private approach: readonly Place[] = [];
  private closedStreets: readonly ClosedStreet[] = [];
  private surge: readonly SurgeCell[] = [];
  private dark: boolean | undefined;
  private follower: Follower | undefined;
  private frame = 0;
  private visible = '';
  /** What the map shows until a person moves it. */
  private view: { bounds: [LngLatLike, LngLatLike]; covered: Insets } | undefined;

  /** `moved` gets the middle of the free part of the map after a person has moved it. */
  constructor(
    holder: HTMLElement,
    private readonly city: Area,
    title: string,
    private readonly moved: (centre: Place) => void,
    private readonly moving: () => void,
  ) {
    const [west, south, east, north] = city.area as [number, number, number, number];
    this.map = new MapLibreMap({
      container: holder,
      bounds: [west, south, east, north],
      attributionControl: false,
      maxPitch: 0,
      dragRotate: false,
      pitchWithRotate: false,
      touchPitch: false,
      fadeDuration: 0,
      maxZoom: 18,
      locale: { 'Map.Title': title },
    });
    this.map.touchZoomRotate.disableRotation();
    this.map.keyboard.disableRotation();
    this.map.on('movestart', (event) => {
      if (!('originalEvent' in event && event.originalEvent)) return;
      this.view = undefined;
      this.moving();
    });
    this.map.on('moveend', (event) => {
      if ('originalEvent' in event && event.originalEvent) this.moved(this.centre());
    });
    // For example after a phone was turned.
    this.map.on('resize', () => this.fit(0));
  }

  setDark(dark: boolean): void {
    if (dark === this.dark) return;
    this.dark = dark;
    // The lines can change while the style is loading.
    this.map.once('style.load', () => {
      this.setLine(this.line);
      this.setApproach(this.approach);
      this.setClosedStreets(this.closedStreets);
      this.setSurge(this.surge);
      this.paintLine();
    });
    this.map.setStyle(style(this.city, dark, this.line), { diff: false });
  }

  /** Calls `clicked` with the place of each click on the map. */
  onClick(clicked: (at: Place) => void): void {
    this.map.on('click', ({ lngLat: at }) => clicked({ lat: at.lat, lon: at.lng }));
  }

  /** Shows these marks and removes others. */
  setMarks(marks: readonly Mark[]): void {
    const ids = new Set(marks.map((mark) => mark.id));
    for (const [id, { marker }] of this.marks) {
      if (ids.has(id)) continue;
      marker.remove();
      this.marks.delete(id);
    }
    for (const mark of marks) this.setMark(mark);
  }

  private setMark(mark: Mark): void {
    const now = performance.now();
    let shown = this.marks.get(mark.id);
    if (!shown) {
      const element = document.createElement('div');
      element.setAttribute('aria-hidden', 'true');
      const isCar = mark.look === 'car' || mark.look === 'free-car';
      const marker = new Marker({ element, rotationAlignment: 'map', anchor: 'center' }).setLngLat(lngLat(mark.at));
      if (isCar) element.append(document.createElement('i'));
      marker.addTo(this.map);
      shown = { marker, from: mark.at, to: mark.at, since: now };
      this.marks.set(mark.id, shown);
    }
    const element = shown.marker.getElement();
    element.classList.add('mark', `mark-${mark.look}`);
    element.classList.toggle('mark-below', !!mark.isLabelBelow);
    element.classList.toggle('mark-old', !!mark.isOld);
    if (mark.label) element.dataset['label'] = mark.label;
    else delete element.dataset['label'];
    if (mark.headingDeg !== undefined) (element.firstElementChild as HTMLElement).style.transform = `rotate(${mark.headingDeg}deg)`;
    if (mark.at.lat === shown.to.lat && mark.at.lon === shown.to.lon) return;
    const glides = (mark.look === 'car' || mark.look === 'me') && !isCalm() && metresBetween(shown.to, mark.at) < JUMP_M;
    const from = glides ? along(shown, now) : mark.at;
    Object.assign(shown, { from, to: mark.at, since: now });
    cancelAnimationFrame(this.frame);
    this.glide();
  }

  private glide(): void {
    const now = performance.now();
    let isMoving = false;
    for (const shown of this.marks.values()) {
      shown.marker.setLngLat(lngLat(along(shown, now)));
      isMoving ||= now - shown.since < GLIDE_MS;
    }
    if (isMoving) this.frame = requestAnimationFrame(() => this.glide());
  }

  /** Shows a line through these places. */
  setLine(places: readonly Place[]): void {
    this.line = places;
    this.map.getSource<GeoJSONSource>('line')?.setData(lineThrough(places));
  }

  setApproach(places: readonly Place[]): void {
    this.approach = places;
    this.map.getSource<GeoJSONSource>('approach')?.setData(lineThrough(places));
  }

  setClosedStreets(closedStreets: readonly ClosedStreet[]): void {
    this.closedStreets = closedStreets;
    const features = closedStreets.map(({ line, isChosen }) => Object.assign(lineThrough(line), { properties: { isChosen } }));
    this.map.getSource<GeoJSONSource>('closed')?.setData({ type: 'FeatureCollection', features });
  }

  setSurge(cells: readonly SurgeCell[]): void {
    this.surge = cells;
    this.map.getSource<GeoJSONSource>('surge')?.setData(surgeAreas(cells));
  }

  /** Follows a car until this is called without one. `setAway` learns whether a person has moved the map away from it. */
  follow(car: Followed | undefined, covered: Insets, setAway: (isAway: boolean) => void): void {
    if (!!car !== !!this.follower) {
      this.follower?.remove();
      this.follower = car && new Follower(this.map, setAway);
      this.view = undefined;
      this.visible = '';
      this.paintLine();
    }
    if (!car) return;
    this.follower?.follow(car, covered);
    const source = this.map.getSource('map');
    // Until the header of the file is there, the source does not know its closest zoom.
    if (source?.loaded()) keepTiles(tilesAlong(car.ahead, Math.min(source.maxzoom, CLOSEST_ZOOM)).map((tile) => `${mapUrl(this.city.id)}/${tile}`));
  }

  returnToCar(): void {
    this.follower?.resume();
  }

  /** A route that a driver follows is read at a glance, so it is wide and blue. */
  private paintLine(): void {
    if (!this.map.getLayer('line')) return;
    for (const { id, paint } of wayLayers(!!this.dark, !!this.follower)) {
      this.map.setPaintProperty(id, 'line-color', paint?.['line-color']);
      this.map.setPaintProperty(id, 'line-width', paint?.['line-width']);
    }
  }

  /** Moves the map so that these places are in its free part. The same places move it once, so that people can look around. */
  show(places: readonly Place[], covered: Insets): void {
    const key = JSON.stringify([places, covered]);
    if (places.length === 0 || key === this.visible || this.follower) return;
    const isFirst = this.visible === '';
    this.visible = key;
    const duration = isFirst || isCalm() ? 0 : 600;
    const lons = places.map((place) => place.lon);
    const lats = places.map((place) => place.lat);
    this.view = {
      bounds: [
        [Math.min(...lons), Math.min(...lats)],
        [Math.max(...lons), Math.max(...lats)],
      ],
      covered,
    };
    this.fit(duration);
  }

  private fit(duration: number): void {
    if (!this.view) return;
    const { bounds, covered } = this.view;
    this.map.fitBounds(bounds, { padding: this.padding(covered), maxZoom: CLOSEST_ZOOM, duration });
  }

  /** Space at the edges, as long as there is room for it. */
  private padding(covered: Insets): Insets {
    const { clientWidth, clientHeight } = this.map.getContainer();
    const [width, height] = [clientWidth - covered.left - covered.right, clientHeight - covered.top - covered.bottom];
    const [x, y] = [Math.min(EDGE_PX, width / 4), Math.min(EDGE_PX, height / 4)];
    if (width < 40 || height < 40) return { top: 0, right: 0, bottom: 0, left: 0 };
    return { top: covered.top + y, right: covered.right + x, bottom: covered.bottom + y, left: covered.left + x };
  }

  /** The place below the pin, which is in the middle of the free part. */
  private centre(): Place {
    const pin = this.map.getContainer().parentElement?.querySelector('.pin');
    if (!pin) return { lat: this.map.getCenter().lat, lon: this.map.getCenter().lng };
    const [box, map] = [pin.getBoundingClientRect(), this.map.getContainer().getBoundingClientRect()];
    const { lat, lng } = this.map.unproject([box.left + box.width / 2 - map.left, box.bottom - map.top]);
    return { lat, lon: lng };
  }

  /** The place below the pin, if it is in the city. */
  chosen(): Place | undefined {
    const centre = this.centre();
    return isWithin(this.city, centre) ? centre : undefined;
  }

  remove(): void {
    cancelAnimationFrame(this.frame);
    this.follower?.remove();
    this.map.remove();
  }
}

/** Where a mark is on its way. */
function along({ from, to, since }: MovingMarker, now: number): Place {
  const share = Math.min(1, (now - since) / GLIDE_MS);
  return { lat: from.lat + (to.lat - from.lat) * share, lon: from.lon + (to.lon - from.lon) * share };
}

function style(city: Area, dark: boolean, line: readonly Place[]): StyleSpecification {
  const colours = mapColours(dark);
  const cells = city.cells.map((ring) => ({
    type: 'Feature' as const,
    properties: {},
    geometry: { type: 'Polygon' as const, coordinates: [ring] },
  }));
  return {
    version: 8,
    sources: {
      line: { type: 'geojson', data: lineThrough(line) },
      approach: { type: 'geojson', data: lineThrough([]) },
      closed: { type: 'geojson', data: lineThrough([]) },
      // Above this zoom, a cell would span several tiles and get a label in each.
      surge: { type: 'geojson', data: surgeAreas([]), maxzoom: 11, tolerance: 0 },
      ...(city.has_map ? { map: mapSource(city.id) } : { cells: { type: 'geojson', data: { type: 'FeatureCollection', features: cells } } }),
    },
    layers: [
      // Until the streets are loaded, people see land and no sea.
      { id: 'background', type: 'background', paint: { 'background-color': colours.land } },
      ...(city.has_map
        ? streets(colours)
        : [
            { id: 'cells', type: 'fill' as const, source: 'cells', paint: { 'fill-color': colours.cell, 'fill-opacity': dark ? 0.2 : 0.16, 'fill-antialias': false } },
            { id: 'cell-edges', type: 'line' as const, source: 'cells', paint: { 'line-color': colours.cellEdge, 'line-width': 1.5 } },
          ]),
      ...surgeLayers(dark),
      { id: 'closed', type: 'line', source: 'closed', layout: { 'line-cap': 'round' }, paint: { 'line-color': ['case', ['==', ['get', 'isChosen'], true], '#1f6feb', '#d92d20'], 'line-width': 7 } },
      { ...wayLayer('approach', dark ? '#5aa9ff' : '#1a73d4', 4.5), source: 'approach' },
      ...wayLayers(dark, false),
    ],
  };
}

/** A wider line below the way sets it off from streets and names. */
function wayLayers(dark: boolean, isFollowed: boolean): LineLayerSpecification[] {
  if (isFollowed) return [wayLayer('line-edge', dark ? '#0b2f5c' : '#0b4a9e', 12), wayLayer('line', dark ? '#5aa9ff' : '#2a7ff0', 8.5)];
  return [wayLayer('line-edge', mapColours(dark).land, 9), wayLayer('line', dark ? '#f3f6f9' : '#14202b', 4.5)];
}

function wayLayer(id: string, colour: string, width: number): LineLayerSpecification {
  return { id, type: 'line', source: 'line', layout: { 'line-cap': 'round', 'line-join': 'round' }, paint: { 'line-color': colour, 'line-width': width } };
}
