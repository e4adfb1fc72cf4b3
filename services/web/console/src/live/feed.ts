/** The live map of a city: keeps a WebSocket open, and applies its messages. */
import { signal, untracked } from '@preact/signals';
import { MercatorCoordinate } from 'maplibre-gl';
import type { Schemas } from '../../../shared/src/gateway/api';
import { Connection, type ConnectionState } from '../../../shared/src/gateway/connection';
import { staleSince } from '../../../shared/src/gateway/freshness';
import { addNews, type LiveEvent, type LiveTrip, type News } from './news';
import { Vehicles } from './vehicles';

export type City = Schemas['CityOnMap'];
export type { LiveEvent, LiveTrip };
export type SurgeArea = Schemas['SurgeArea'];
export type CityUpdate = Schemas['CityUpdate'];

export class LiveCity {
  readonly vehicles: Vehicles;
  readonly trips = new Map<string, LiveTrip>();
  /** What has happened, the newest first. */
  events: readonly News[] = [];
  surge: SurgeArea[] = [];
  readonly connection = signal<ConnectionState>('connecting');
  /** Services that do not answer, so that their part of the map is out of date. */
  readonly unavailable = signal<readonly string[]>([]);
  /** Increases with each message, so that components show the trips, events and counts again. */
  readonly version = signal(0);
  readonly speed = signal(1);
  /** Whether this is a replay. What has happened cannot be changed. */
  readonly isPast: boolean = false;
  private clock = { city: Date.now(), page: performance.now(), computer: Date.now() };

  constructor(readonly city: City) {
    const [west, south, east, north] = city.area as [number, number, number, number];
    this.vehicles = new Vehicles(MercatorCoordinate.fromLngLat([(west + east) / 2, (south + north) / 2]));
  }

  /** The time on the city's clock, in milliseconds. Without data it stands still, so that no wait grows that may be over. */
  now(): number {
    const stoppedAt = staleSince.peek();
    const passed = stoppedAt === undefined ? performance.now() - this.clock.page : Math.max(0, stoppedAt - this.clock.computer);
    return this.clock.city + passed * this.speed.value;
  }

  /** The time that moves vehicles, in seconds. A replay can stop it. */
  frame(): number {
    return performance.now() / 1000;
  }

  /** How fast that time passes. */
  pace(): number {
    return 1;
  }

  /** Connects until the returned function is called. */
  watch(): () => void {
    const link = new Connection<CityUpdate & { type: string }>(`/v1/operator/live?city=${encodeURIComponent(this.city.id)}`, (message) => {
      if (message.type === 'city') this.apply(message);
    });
    const stop = untracked(() => link.start());
    // It is open only with the first full update.
    const stopFollowing = link.state.subscribe((state) => {
      if (state !== 'open') this.connection.value = state;
    });
    return () => {
      stopFollowing();
      stop();
    };
  }

  /** Applies a message that arrived at this time of `frame`. The order is that of the API's description. */
  apply(update: CityUpdate, now = this.frame()): void {
    const { vehicles, trips } = this;
    if (update.full) {
      vehicles.clear();
      trips.clear();
      this.connection.value = 'open';
    }
    this.clock = { city: Date.parse(update.now), page: performance.now(), computer: Date.now() };
    this.speed.value = update.speed;
    this.unavailable.value = update.unavailable;
    for (const number of update.left_drivers ?? []) vehicles.remove(number);
    for (const driver of update.new_drivers ?? []) vehicles.add(driver.number, driver.id);
    if (update.drivers) vehicles.move(update.drivers, now);
    for (const trip of update.trips ?? []) trips.set(trip.id, trip);
    for (const { trip: id, expected_at } of update.arrivals ?? []) {
      const trip = trips.get(id);
      if (trip) trips.set(id, { ...trip, expected_at });
    }
    // Before the ended trips are forgotten, because the news name their places.
    if (update.events) this.events = addNews(this.events, update.events, trips);
    for (const id of update.ended_trips ?? []) trips.delete(id);
    if (update.surge) this.surge = update.surge;
    if (update.trips || update.ended_trips || update.new_drivers) {
      const offered = [...trips.values()].map((trip) => trip.offered_driver);
      vehicles.setOffered(offered.filter((id) => id != null));
    }
    this.version.value++;
  }
}
