/** The map: its style, the layers for vehicles, ways and riders, and what the address says about it. */
import { signal } from '@preact/signals';
import { Map as MapLibreMap, type GeoJSONSource, type MapMouseEvent } from 'maplibre-gl';
import { setQuery } from '../../../../shared/src/page/address';
import type { Place } from '../../../../shared/src/gateway/cities';
import { isCalm } from '../../../../shared/src/page/motion';
import { mapColours } from '../../../../shared/src/map/streets';
import { t } from '../../locale/language';
import { driverOf } from '../../parts/data/names';
import { isWaiting, needsAttention, waitingTrips } from '../../trips/trouble';
import { vehicleColours } from './colours';
import type { LiveCity, LiveTrip } from '../feed';
import { VehicleLayer, type Plate } from './layer';
import { shownBits } from './legend';
import { plateEnd, PLATES_MAX } from './plates';
import { pointed } from './pointed';
import { WaitingRiders } from './riders';
import '../../../../shared/src/map/setup';
import { mapStyle, SURGE_CHIP, surgeCells, surgeChip } from './style';
import { chosenTrip, driverOfTrip } from '../trip-of';
import { status } from '../vehicles';
import { bringIntoView, busyArea, fit, PADDING, placeIn, viewIn, viewText } from './view';
import { Ways, type ShownTrip } from './ways';

/** The ways of this many late trips are drawn, those with the longest wait. */
const LATE_WAYS_MAX = 5;
/** From this zoom on, cars have the end of their plate. */
const PLATES_ZOOM = 14.5;
/** The map zooms in on a selected trip up to this zoom, at which streets have their names. */
const TRIP_ZOOM = 14.5;
/** The zoom at which a place that was searched for is shown. */
const PIN_ZOOM = 15.5;

export class CityMap {
  private readonly map: MapLibreMap;
  private readonly vehicles: VehicleLayer;
  private readonly ways: Ways;
  private readonly riders: WaitingRiders;
  /** Increases when the map has moved, so that clusters and plates follow. */
  private readonly moves = signal(0);
  /** The frame in which the map moves to the selection. */
  private moving = 0;
  private dark: boolean | undefined;
  private surge: unknown;
  /** The statuses of drivers that are shown, as bits. */
  private shown = 0;
  private selected: { driver?: string | undefined; trip?: string | undefined } = {};
  /** Whether the map has yet to move to the selection. After the page was opened, its place is not known at once. */
  private isUnseen = false;
  /** The parameters `at` and `pin` of the address that the map has followed. */
  private followed: { at: string | null; pin: string | null };
  /** Whether the first view contains the riders who wait. They are not known at the beginning. */
  private hasWaiting = false;
  /** Reading it from the page would make the browser lay the page out with each message. */
  private size: { width: number; height: number };

  constructor(
    holder: HTMLElement,
    private readonly city: LiveCity,
  ) {
    const query = new URLSearchParams(location.search);
    this.followed = { at: query.get('at'), pin: query.get('pin') };
    const pin = placeIn(this.followed.pin);
    const view = viewIn(this.followed.at) ?? (pin && { center: pin, zoom: PIN_ZOOM });
    this.size = { width: holder.clientWidth, height: holder.clientHeight };
    this.map = new MapLibreMap({
      container: holder,
      ...(view ?? { bounds: busyArea(city.city), fitBoundsOptions: { padding: PADDING } }),
      attributionControl: false,
      locale: { 'Map.Title': t('Map. The arrow keys move it, plus and minus zoom.', 'Karte. Die Pfeiltasten verschieben sie, Plus und Minus ändern den Maßstab.') },
      maxPitch: 0,
      dragRotate: false,
      pitchWithRotate: false,
      touchPitch: false,
      fadeDuration: 0,
      maxZoom: 18,
    });
    this.map.touchZoomRotate.disableRotation();
    this.map.keyboard.disableRotation();
    this.vehicles = new VehicleLayer(this.map, city);
    this.ways = new Ways(this.map, city);
    this.riders = new WaitingRiders(this.map, (trip) => setQuery({ trip, driver: undefined }));
    this.listen(holder);
  }

  private listen(holder: HTMLElement): void {
    const { map } = this;
    const driverAt = ({ point }: MapMouseEvent) => this.city.vehicles.ids[this.vehicles.find(point.x, point.y)];
    const pointAtNothing = () => (pointed.value = undefined);
    map.on('click', (event) => {
      pointAtNothing();
      setQuery({ driver: driverAt(event), trip: undefined });
    });
    map.on('mousemove', (event) => {
      const driver = map.isMoving() ? undefined : driverAt(event);
      map.getCanvas().style.cursor = driver ? 'pointer' : '';
      if (!driver) pointAtNothing();
      else if (driver !== pointed.peek()?.driver) pointed.value = { driver, tip: event.point };
    });
    holder.addEventListener('mouseleave', pointAtNothing);
    map.on('movestart', pointAtNothing);
    map.setMissingStyleImageResolver(() => {
      if (!map.hasImage(SURGE_CHIP)) map.addImage(SURGE_CHIP, surgeChip(!!this.dark), { pixelRatio: 2 });
    });
    // A phone was turned, or the list or the details were opened.
    map.on('resize', () => {
      this.size = { width: holder.clientWidth, height: holder.clientHeight };
      this.showAll();
    });
    map.on('moveend', (event) => {
      // The map can move within the effect that reads the signal.
      queueMicrotask(() => this.moves.value++);
      if (!event.originalEvent && !('isChosen' in event)) return;
      this.followed.at = viewText(map);
      setQuery({ at: this.followed.at }, true);
    });
  }

  /** Shows the selected trip, or else the busy part of the city and riders who wait elsewhere. A view that the operator has chosen stays. */
  private showAll(animate = false): void {
    if (this.isChosen()) return;
    const selected = this.selectedPlaces();
    if (this.selected.trip && selected.length > 0) return fit(this.map, selected, TRIP_ZOOM, animate);
    const [west, south, east, north] = this.city.city.area as [number, number, number, number];
    const busy = busyArea(this.city.city);
    const waiting = waitingTrips(this.city).flatMap(({ pickup: at }) => (at && at.lon > west && at.lon < east && at.lat > south && at.lat < north ? [at] : []));
    fit(this.map, [{ lon: busy[0], lat: busy[1] }, { lon: busy[2], lat: busy[3] }, ...waiting, ...selected], PIN_ZOOM, animate);
  }

  private isChosen(): boolean {
    return !!(this.followed.at || this.followed.pin);
  }

  zoom(by: number): void {
    this.map.zoomTo(Math.round(this.map.getZoom() + by), { duration: isCalm() ? 0 : 250 }, { isChosen: true });
  }

  /** Applies the filters, the selection and the view in the address, and the colours. */
  show(query: URLSearchParams, dark: boolean): void {
    if (dark !== this.dark) {
      this.dark = dark;
      this.map.setStyle(mapStyle(this.city.city, dark, this.city.surge), { diff: false });
      const plate = dark ? { ground: '#e9eff4', ink: '#14202b' } : { ground: '#14202b', ink: '#ffffff' };
      this.vehicles.setLook({ colours: vehicleColours(dark), halo: mapColours(dark).land, plate });
    }
    this.shown = shownBits(query);
    const selected = { driver: query.get('driver') ?? undefined, trip: query.get('trip') ?? undefined };
    this.isUnseen ||= selected.driver !== this.selected.driver || selected.trip !== this.selected.trip;
    this.selected = selected;
    this.follow(query.get('at'), query.get('pin'));
  }

  /** A link or the back button can change the view while the map is open. */
  private follow(at: string | null, pin: string | null): void {
    const view = at === this.followed.at ? undefined : viewIn(at);
    const center = pin === this.followed.pin ? undefined : placeIn(pin);
    this.followed = { at, pin };
    if (view) this.map.jumpTo(view);
    else if (center) this.map.jumpTo({ center, zoom: PIN_ZOOM });
  }

  /** Shows the city at this time. In an effect, it runs again when a name, a way or the pointer's target has changed. */
  update(now: number): void {
    const { city } = this;
    void this.moves.value;
    const surge = this.map.getSource<GeoJSONSource>('surge');
    // The source exists only when the style is loaded.
    if (surge && this.surge !== city.surge) {
      this.surge = city.surge;
      void surge.setData(surgeCells(city.surge));
    }
    if (!this.hasWaiting && city.trips.size > 0) {
      this.hasWaiting = true;
      this.showAll();
    }
    this.moveToSelection();
    const trip = chosenTrip(city, this.selected);
    const driver = this.selected.driver ?? driverOfTrip(trip);
    this.vehicles.setShown(this.shown, (driver ? city.vehicles.numbers.get(driver) : undefined) ?? -1);
    this.vehicles.setPlates(this.plates());
    this.vehicles.change();
    // A rider whose car comes in time needs nobody's attention.
    const marked = waitingTrips(city).filter((one, rank) => rank === 0 || one === trip || isWaiting(one) || needsAttention(one, now).level > 0);
    this.riders.update(marked, trip?.id, now, this.size);
    this.ways.update(this.withWays(trip, marked, now), placeIn(this.followed.pin));
  }

  /** The trips whose way is drawn: the selected one, the one that is pointed at, and late ones. */
  private withWays(selected: LiveTrip | undefined, marked: readonly LiveTrip[], now: number): ShownTrip[] {
    const chosen = [...new Set([selected, chosenTrip(this.city, pointed.value)])].filter((trip) => trip !== undefined);
    // In a fast replay, a way would be over before it is loaded.
    const showsLate = (this.shown >> status.toRider) & 1 && this.city.pace() <= 10;
    const late = showsLate ? marked.filter((trip) => trip.state === 'EN_ROUTE' && needsAttention(trip, now).level > 0 && !chosen.includes(trip)).slice(0, LATE_WAYS_MAX) : [];
    return [...chosen.map((trip) => ({ trip, isChosen: true })), ...late.map((trip) => ({ trip, isChosen: false }))];
  }

  private plates(): Plate[] {
    const numbers = this.map.getZoom() >= PLATES_ZOOM ? this.vehicles.inSight() : [];
    if (numbers.length > PLATES_MAX) return [];
    return numbers.flatMap((number) => {
      const plate = driverOf(this.city.vehicles.ids[number]!)?.plate;
      return plate ? [{ number, text: plateEnd(plate) }] : [];
    });
  }

  /** The selected car, and where it goes or where its rider waits. */
  private selectedPlaces(): Place[] {
    const trip = chosenTrip(this.city, this.selected);
    const car = this.city.vehicles.placeOf(this.selected.driver ?? driverOfTrip(trip), this.city.frame());
    return [car, trip?.state === 'IN_PROGRESS' ? trip.dropoff : trip?.pickup].filter((place) => !!place);
  }

  private moveToSelection(): void {
    if (!this.isUnseen) return;
    const { driver, trip } = this.selected;
    const places = this.selectedPlaces();
    if ((driver || trip) && places.length === 0) return;
    this.isUnseen = false;
    // The details appear after this effect, and their size decides how much of the map is free.
    cancelAnimationFrame(this.moving);
    this.moving = requestAnimationFrame(() => (driver || this.isChosen() ? bringIntoView(this.map, places) : this.showAll(!isCalm())));
  }

  remove(): void {
    cancelAnimationFrame(this.moving);
    pointed.value = undefined;
    this.riders.remove();
    this.vehicles.remove();
    this.map.remove();
  }
}
