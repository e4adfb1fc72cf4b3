/**
 * Draws the ways of a few cars along the streets, each with a dot at its end. They are in an SVG element above the map, because a
 * change of the map's own data would draw all streets again.
 */
import type { Map as MapLibreMap } from 'maplibre-gl';
import type { Place } from '../../../../shared/src/gateway/cities';
import type { LiveCity, LiveTrip } from '../feed';
import { Routes } from './routes';
import { driverOfTrip } from '../trip-of';

const SVG = 'http://www.w3.org/2000/svg';

export interface ShownTrip {
  trip: LiveTrip;
  /** Whether it is selected or pointed at. The ways of late trips are thinner. */
  isChosen: boolean;
}

interface Way {
  line: readonly Place[];
  end: Place;
  /** The classes of its element. */
  look: string;
}

export class Ways {
  private readonly svg = document.createElementNS(SVG, 'svg');
  private readonly routes: Routes;
  private ways: Way[] = [];

  constructor(
    private readonly map: MapLibreMap,
    private readonly city: LiveCity,
  ) {
    this.routes = new Routes(city.city.id);
    this.svg.setAttribute('class', 'ways');
    this.svg.setAttribute('aria-hidden', 'true');
    map.getCanvas().after(this.svg);
    map.on('move', () => this.draw());
  }

  /** Shows the ways of these trips, the most important first, and a dot at a place that was searched for. */
  update(trips: readonly ShownTrip[], pin: Place | undefined): void {
    this.routes.keep(trips.map(({ trip }) => keyOf(trip)));
    const ways = trips.flatMap((shown) => this.wayOf(shown) ?? []);
    this.ways = pin ? [...ways, { line: [], end: pin, look: 'pin' }] : ways;
    this.draw();
  }

  private wayOf({ trip, isChosen }: ShownTrip): Way | undefined {
    const isRide = trip.state === 'IN_PROGRESS';
    const end = isRide ? trip.dropoff : trip.pickup;
    if (!end) return undefined;
    const look = `${isRide ? 'ride' : trip.state === 'OFFERED' ? 'offer' : 'approach'}${isChosen ? ' chosen' : ''}`;
    const car = this.city.vehicles.placeOf(driverOfTrip(trip), this.city.frame());
    if (!car || trip.state === 'ARRIVED') return { line: [], end, look };
    // Nobody reports that a stop is done, so the car is looked for on the way of the whole ride.
    const points = isRide && trip.stops?.length && trip.pickup ? [trip.pickup, ...trip.stops, end] : [car, end];
    return { line: this.routes.ahead(keyOf(trip), car, points), end, look };
  }

  private draw(): void {
    const { svg, ways } = this;
    while (svg.children.length > ways.length) svg.lastElementChild!.remove();
    while (svg.children.length < ways.length) svg.append(wayElement());
    for (const [at, { line, end, look }] of ways.entries()) {
      // The first way is on top.
      const group = svg.children[ways.length - 1 - at]!;
      const points = line.map((place) => this.pixels(place)).join(' ');
      group.setAttribute('class', look);
      for (const part of group.querySelectorAll('polyline')) part.setAttribute('points', points);
      group.lastElementChild!.setAttribute('transform', `translate(${this.pixels(end)})`);
    }
  }

  private pixels(place: Place): string {
    const { x, y } = this.map.project([place.lon, place.lat]);
    return `${x.toFixed(1)},${y.toFixed(1)}`;
  }
}

/** A trip needs another way when it has another driver, when the ride begins, and when its destination changes. */
function keyOf(trip: LiveTrip): string {
  return [trip.id, driverOfTrip(trip), trip.state === 'IN_PROGRESS', trip.dropoff?.lat, trip.dropoff?.lon].join(' ');
}

/** The edge of a line, the line, and the dot. */
function wayElement(): SVGGElement {
  const group = document.createElementNS(SVG, 'g');
  const dot = document.createElementNS(SVG, 'circle');
  dot.setAttribute('r', '5');
  group.append(document.createElementNS(SVG, 'polyline'), document.createElementNS(SVG, 'polyline'), dot);
  return group;
}
