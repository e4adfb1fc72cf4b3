/** The cities in which the gateway has rides, and their clock. Deadlines follow that clock, because the clock of a phone can be wrong. */
import { signal } from '@preact/signals';
import { get, type Schemas } from './api';
import { setCountry } from '../locale/units';

export type City = Schemas['ServedCity'];

const CLOCK_KEY = 'hexcab.clock';

export const cities = signal<readonly City[] | undefined>(undefined);

let clock = restoredClock();
/** The clock of a page can stand still while the phone sleeps. Then it differs by more than this from the phone's own clock. */
const SLEPT_MS = 1_000;

/** After a reload without a network, the phone's clock tells how much time has passed. */
function restoredClock(): { city: number; page: number; phone: number; speed: number } {
  const now = Date.now();
  const [city = now, phone = now, speed = 1] = JSON.parse(localStorage.getItem(CLOCK_KEY) ?? '[]') as number[];
  return { city: city + (now - phone) * speed, page: performance.now(), phone: now, speed };
}

export async function loadCities(): Promise<void> {
  const answer = await get('/v1/cities');
  clock = { city: Date.parse(answer.now), page: performance.now(), phone: Date.now(), speed: answer.speed };
  localStorage.setItem(CLOCK_KEY, JSON.stringify([clock.city, clock.phone, clock.speed]));
  // An app that knows its city can choose that city's unit afterwards.
  if (!cities.peek()) setCountry(answer.cities[0]?.country);
  // The map and the prices are loaded again when the city changes.
  if (JSON.stringify(answer.cities) !== JSON.stringify(cities.peek())) cities.value = answer.cities;
}

document.addEventListener('visibilitychange', () => {
  const slept = Date.now() - clock.phone - (performance.now() - clock.page);
  if (!document.hidden && cities.peek() && Math.abs(slept) > SLEPT_MS) loadCities().catch(() => undefined);
});

/** The time on the cities' clock, in milliseconds. */
export function cityNow(): number {
  return clock.city + (performance.now() - clock.page) * clock.speed;
}

/** A time of the phone as it is reported. The services correct a clock that is wrong, but not one that a test city outruns. */
export function reportedTime(phoneMs: number): number {
  return clock.speed === 1 ? phoneMs : Math.round(cityNow() - (Date.now() - phoneMs) * clock.speed);
}

export interface Place {
  lat: number;
  lon: number;
}

export function isWithin(city: Pick<City, 'area'>, at: Place): boolean {
  const [west, south, east, north] = city.area as [number, number, number, number];
  return at.lon >= west && at.lon <= east && at.lat >= south && at.lat <= north;
}

/** Straight-line distance. Within a city, the earth is flat enough. */
export function metresBetween(a: Place, b: Place): number {
  const north = (a.lat - b.lat) * 111_195;
  const east = (a.lon - b.lon) * 111_195 * Math.cos((a.lat * Math.PI) / 180);
  return Math.hypot(north, east);
}
