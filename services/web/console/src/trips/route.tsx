/** The way that the driver of a trip drove, on a map and in words. The fastest way lies below it. */
import { effect } from '@preact/signals';
import { LngLatBounds, Map as MapLibreMap, Marker, type GeoJSONSource, type StyleSpecification } from 'maplibre-gl';
import { useEffect, useRef } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { distance, roughly } from '../../../shared/src/locale/format';
import type { Place } from '../../../shared/src/gateway/cities';
import { useRoute } from '../../../shared/src/places/route';
import { isDark } from '../../../shared/src/page/theme';
import { STATUSES } from '../live/map/colours';
import type { City } from '../live/feed';
import '../../../shared/src/map/setup';
import { lineThrough, mapColours } from '../../../shared/src/map/streets';
import { StreetsNote } from '../../../shared/src/map/streets-note';
import { mapStyle } from '../live/map/style';
import { useLoaded, usePolled } from '../parts/data/load';
import { t } from '../locale/language';
import './trip.css';

type Trip = Schemas['OperatorTripView'];
type Leg = Schemas['Leg'];

const OPEN_STATES = new Set(['EN_ROUTE', 'ARRIVED', 'IN_PROGRESS']);
const NO_LEGS: Leg[] = [];
const RELOAD_MS = 5_000;
/** The interval of a recording, and a second more. */
const RECORDED_AFTER_MS = 6_000;
/** The names of both ends lie above their points. */
const VIEW = { padding: { top: 48, bottom: 24, left: 56, right: 56 }, maxZoom: 15 };

/** The address of a replay. It begins when the recording has the trip. */
function replayOf(id: string, from: string, until: string | null): string {
  const time = new Date(Date.parse(from) + RECORDED_AFTER_MS).toISOString();
  return `/console/replay?${new URLSearchParams({ trip: id, time, ...(until ? { until } : {}) })}`;
}

export function DrivenWay({ trip, city }: { trip: Trip; city: City }) {
  const isOpen = OPEN_STATES.has(trip.state);
  const load = async (signal: AbortSignal) => (await get('/v1/operator/trips/{id}/route', { id: trip.id, signal })).legs;
  const growing = usePolled(isOpen ? trip.id : undefined, load, RELOAD_MS);
  const whole = useLoaded(isOpen ? undefined : `${trip.id} ${trip.state}`, load);
  const { value, problem } = isOpen ? growing : whole;
  const legs = value ?? (problem && NO_LEGS);
  const holder = useRef<HTMLDivElement>(null);
  const mapRef = useRef<WayMap>(undefined);
  const first = useRef(trip);
  useEffect(() => {
    try {
      mapRef.current = new WayMap(holder.current!, first.current, city);
    } catch {
      // Without WebGL, the text below has the way.
      return undefined;
    }
    return () => mapRef.current?.remove();
  }, [city]);
  useEffect(() => {
    if (legs && legs.length > 0) mapRef.current?.show(legs);
  }, [legs]);
  useEffect(() => mapRef.current?.showCar(isOpen ? legs?.at(-1)?.line.at(-1) : undefined), [legs, isOpen]);
  const fastest = useRoute(city.id, trip.pickup, trip.dropoff, trip.stops).line;
  useEffect(() => mapRef.current?.showFastest(fastest), [fastest]);
  const replay = trip.created_at && replayOf(trip.id, trip.created_at, trip.ended_at);
  return (
    <div>
      <div class="way-holder">
        <div class="way-map" ref={holder} />
        <StreetsNote />
      </div>
      <ul class="way">
        {legs?.map((leg) => (
          <li key={leg.from} data-with-rider={leg.with_rider}>
            <b>{leg.with_rider ? t('With the rider', 'Mit dem Fahrgast') : t('En route', 'Anfahrt')}</b> {distance(leg.distance_m)} {t('in', 'in')} {roughly((Date.parse(leg.until) - Date.parse(leg.from)) / 1000)}
          </li>
        ))}
        {legs?.length === 0 && <li class="hint">{trip.driver ? t('The route was not recorded, or the recording has expired.', 'Die Strecke wurde nicht aufgezeichnet, oder die Aufzeichnung ist zu alt.') : t('No route driven yet.', 'Noch kein Fahrer ist gefahren.')}</li>}
        {replay && trip.driver && (
          <li>
            <a href={replay}>{t('Replay this trip', 'Diese Fahrt ansehen')}</a>
          </li>
        )}
      </ul>
    </div>
  );
}

function ways(legs: readonly Leg[]): GeoJSON.FeatureCollection {
  const features = legs.filter((leg) => leg.line.length > 1);
  return {
    type: 'FeatureCollection',
    features: features.map((leg) => ({ type: 'Feature', properties: { rides: leg.with_rider }, geometry: { type: 'LineString', coordinates: leg.line } })),
  };
}

/** The map's style with the way on it. */
function styleWith(city: City, dark: boolean, legs: readonly Leg[], fastest: readonly Place[]): StyleSpecification {
  const style = mapStyle(city, dark, []);
  const colour = (key: string) => STATUSES.find((one) => one.key === key)![dark ? 'dark' : 'light'];
  const line = (id: string, rides: boolean, key: string, dash?: number[]) =>
    ({
      id,
      type: 'line',
      source: 'way',
      filter: ['==', ['get', 'rides'], rides],
      layout: { 'line-join': 'round', 'line-cap': dash ? 'butt' : 'round' },
      paint: { 'line-color': colour(key), 'line-width': 4, ...(dash ? { 'line-dasharray': dash } : {}) },
    }) as const;
  const planned = { id: 'fastest', type: 'line', source: 'fastest', paint: { 'line-color': mapColours(dark).text, 'line-width': 2.5 } };
  return {
    ...style,
    sources: { ...style.sources, way: { type: 'geojson', data: ways(legs) }, fastest: { type: 'geojson', data: lineThrough(fastest) } },
    layers: [...style.layers, planned, line('to-rider', false, 'to-rider', [1.6, 1]), line('with-rider', true, 'with-rider')] as StyleSpecification['layers'],
  };
}

/** A map with the way of a trip. It follows the colours of the page. */
class WayMap {
  private readonly map: MapLibreMap;
  private legs: readonly Leg[] = [];
  private fastest: readonly Place[] = [];
  private readonly car = new Marker({ element: Object.assign(document.createElement('div'), { className: 'car-mark', title: t('The car', 'Der Wagen') }) });
  private isMoved = false;
  private readonly stop: () => void;

  constructor(
    holder: HTMLElement,
    private readonly trip: Trip,
    city: City,
  ) {
    this.map = new MapLibreMap({
      container: holder,
      bounds: this.bounds(),
      fitBoundsOptions: VIEW,
      attributionControl: false,
      dragRotate: false,
      fadeDuration: 0,
      // The wheel scrolls the page.
      scrollZoom: false,
    });
    this.map.touchZoomRotate.disableRotation();
    this.map.on('movestart', (event) => (this.isMoved ||= 'originalEvent' in event && !!event.originalEvent));
    // A phone was turned.
    this.map.on('resize', () => this.showAll());
    const stops = trip.stops.map((stop, index) => [stop, t(`Stop ${index + 1}`, `Halt ${index + 1}`)] as const);
    for (const [at, text] of [[trip.pickup, t('Pickup', 'Abholort')], ...stops, [trip.dropoff, t('Destination', 'Ziel')]] as const) {
      if (!at) continue;
      const element = document.createElement('div');
      element.className = 'place-mark';
      element.textContent = text;
      new Marker({ element, anchor: 'bottom' }).setLngLat(at).addTo(this.map);
    }
    // The way can arrive while the style is loading.
    this.map.on('style.load', () => this.drawLines());
    this.stop = effect(() => {
      this.map.setStyle(styleWith(city, isDark.value, this.legs, this.fastest), { diff: false });
    });
  }

  show(legs: readonly Leg[]): void {
    this.legs = legs;
    this.drawLines();
    this.showAll();
  }

  /** The car is at the end of the way, as long as it drives. */
  showCar(at: readonly number[] | undefined): void {
    if (at) this.car.setLngLat(at as [number, number]).addTo(this.map);
    else this.car.remove();
  }

  showFastest(line: readonly Place[]): void {
    this.fastest = line;
    this.show(this.legs);
  }

  private drawLines(): void {
    this.map.getSource<GeoJSONSource>('way')?.setData(ways(this.legs));
    this.map.getSource<GeoJSONSource>('fastest')?.setData(lineThrough(this.fastest));
  }

  /** A view that the operator has chosen stays. */
  private showAll(): void {
    if (this.isMoved) return;
    this.map.fitBounds(this.bounds(), { ...VIEW, animate: false });
  }

  private bounds(): LngLatBounds {
    const bounds = new LngLatBounds();
    for (const at of [this.trip.pickup, ...this.trip.stops, this.trip.dropoff, ...this.fastest]) if (at) bounds.extend(at);
    for (const at of this.legs.flatMap((leg) => leg.line)) bounds.extend(at as [number, number]);
    return bounds;
  }

  remove(): void {
    this.stop();
    this.map.remove();
  }
}
