/** Marks riders on the map with their waiting time, and joins marks that overlap. The list beside the map has the same riders for the keyboard. */
import { LngLatBounds, Marker, type Map as MapLibreMap } from 'maplibre-gl';
import { isCalm } from '../../../../shared/src/page/motion';
import { t } from '../../locale/language';
import { needsAttention, waitedFor } from '../../trips/trouble';
import { clusters } from './clusters';
import type { LiveTrip } from '../feed';
import { pointed } from './pointed';

/** More marks would cover the map. The riders who have waited longest get one. */
const MARKS_MAX = 40;
/** Marks this far outside of the map exist already when it is moved, in pixels. */
const MARGIN_PX = 100;
/** A click on a cluster zooms in, but not further than this. There it selects the longest wait. */
const ZOOM_MAX = 17;
/** The size of the page's text for which the room of marks is given, in pixels. */
const USUAL_TEXT_PX = 14;

type Group = [LiveTrip, ...LiveTrip[]];

export class WaitingRiders {
  /** By the id of the first trip. */
  private readonly marks = new Map<string, { marker: Marker; trips: Group }>();
  private readonly textScale = Number.parseFloat(getComputedStyle(document.documentElement).fontSize) / USUAL_TEXT_PX;

  constructor(
    private readonly map: MapLibreMap,
    private readonly select: (trip: string) => void,
  ) {}

  /** Shows these trips, which come with the longest wait first. */
  update(trips: readonly LiveTrip[], selected: string | undefined, now: number, size: { width: number; height: number }): void {
    const spots = trips.flatMap((trip) => {
      if (!trip.pickup) return [];
      const { x, y } = this.map.project(trip.pickup);
      const isNear = x > -MARGIN_PX && x < size.width + MARGIN_PX && y > -MARGIN_PX && y < size.height + MARGIN_PX;
      return isNear ? [{ x, y, trip }] : [];
    });
    const others = spots.filter((spot) => spot.trip.id !== selected);
    const own = clusters(spots.filter((spot) => spot.trip.id === selected), 1);
    const groups = [...own, ...clusters(others, MARKS_MAX, this.textScale)].map((cluster) => cluster.map((spot) => spot.trip) as Group);
    const shown = new Set(groups.map(([first]) => first.id));
    for (const [id, { marker }] of this.marks) {
      if (shown.has(id)) continue;
      marker.remove();
      this.marks.delete(id);
    }
    for (const group of groups) this.show(group, group[0].id === selected, now);
  }

  private show(trips: Group, isSelected: boolean, now: number): void {
    const [first] = trips;
    const marker = this.marks.get(first.id)?.marker ?? this.add(first);
    this.marks.set(first.id, { marker, trips });
    const element = marker.getElement();
    const waited = waitedFor(first, now);
    const text = trips.length > 1 ? t(`${trips.length} waiting, ${waited}`, `${trips.length} warten, ${waited}`) : waited;
    if (element.textContent !== text) element.textContent = text;
    element.classList.toggle('selected', isSelected);
    element.classList.toggle('served', trips.every((trip) => trip.driver));
    const level = String(trips.reduce((most, trip) => Math.max(most, needsAttention(trip, now).level), 0));
    if (element.dataset['level'] !== level) element.dataset['level'] = level;
  }

  private add({ id, pickup }: LiveTrip): Marker {
    const element = document.createElement('div');
    element.className = 'waiting-mark';
    element.setAttribute('aria-hidden', 'true');
    element.addEventListener('click', (event) => {
      event.stopPropagation();
      this.open(id);
    });
    element.addEventListener('mousemove', (event) => {
      // The map would look for a car below the mark.
      event.stopPropagation();
      if (pointed.peek()?.trip === id) return;
      const { x, y } = this.map.project(pickup!);
      pointed.value = this.marks.get(id)?.trips.length === 1 ? { trip: id, tip: { x, y: y - element.offsetHeight } } : undefined;
    });
    return new Marker({ element, anchor: 'bottom', offset: [0, -7] }).setLngLat(pickup!).addTo(this.map);
  }

  private open(id: string): void {
    const trips: readonly LiveTrip[] = this.marks.get(id)?.trips ?? [];
    const zoom = this.map.getZoom();
    if (trips.length < 2 || zoom >= ZOOM_MAX) return this.select(id);
    const bounds = trips.reduce((all, trip) => all.extend(trip.pickup!), new LngLatBounds());
    this.map.easeTo({ center: bounds.getCenter(), zoom: Math.min(zoom + 2, ZOOM_MAX), animate: !isCalm() }, { isChosen: true });
  }

  remove(): void {
    for (const { marker } of this.marks.values()) marker.remove();
    this.marks.clear();
  }
}
