/** The free cars on the map of the booking page, and how soon one of them could be at the pickup. */
import { useEffect, useState } from 'preact/hooks';
import { get } from '../../../shared/src/gateway/api';
import { metresBetween, type Place } from '../../../shared/src/gateway/cities';
import type { LiveCity } from '../live/feed';
import { status } from '../live/vehicles';
import { usePolled } from '../parts/data/load';
import type { Ride } from './ride';

/** Each car is an element of the page. */
const CARS_MAX = 40;
const CARS_EVERY_MS = 2_000;
const NEAREST_EVERY_MS = 10_000;

export interface FreeCar extends Place {
  driver: string;
}

/** Where a driver has last reported to be. */
export function positionOf({ vehicles }: LiveCity, driver: string): Place | undefined {
  const number = vehicles.numbers.get(driver);
  if (number === undefined) return undefined;
  const [x, y] = vehicles.at(number, Infinity);
  const mercatorY = Math.PI * (1 - 2 * (y + vehicles.origin.y));
  return { lat: (Math.atan(Math.sinh(mercatorY)) * 180) / Math.PI, lon: (x + vehicles.origin.x) * 360 - 180 };
}

function freeCars(city: LiveCity, near: Place | undefined): FreeCar[] {
  const free = [...city.vehicles.numbers].filter(([, number]) => city.vehicles.statusOf(number) === status.free);
  const cars = free.map(([driver]) => Object.assign(positionOf(city, driver)!, { driver }));
  if (near) cars.sort((a, b) => metresBetween(a, near) - metresBetween(b, near));
  return cars.slice(0, CARS_MAX);
}

export function useFreeCars(city: LiveCity, near: Place | undefined): readonly FreeCar[] {
  const [cars, setCars] = useState<readonly FreeCar[]>([]);
  useEffect(() => {
    const look = () => !document.hidden && setCars(freeCars(city, near));
    look();
    const timer = setInterval(look, CARS_EVERY_MS);
    return () => clearInterval(timer);
  }, [city, near]);
  return cars;
}

/** Without a driver, no suitable one is free. */
export interface Nearest {
  driver: string | null;
  minutes: number;
}

/** The suitable car that would be at the pickup first. Nothing while that is unknown, and for a ride that is not wanted now. */
export function useNearest(city: string, ride: Ride, isForNow: boolean): Nearest | undefined {
  const { pickup, product, needs } = ride;
  const query = isForNow && pickup ? { city, lat: String(pickup.lat), lon: String(pickup.lon), product, needs: needs.join() } : undefined;
  const key = query && JSON.stringify(query);
  const { value, problem } = usePolled(key, async (signal) => ({ key, ...(await get('/v1/operator/nearest-driver', { query: query!, signal })) }), NEAREST_EVERY_MS);
  if (!value || value.key !== key || problem) return undefined;
  return { driver: value.driver, minutes: Math.max(1, Math.round((value.eta_s ?? 0) / 60)) };
}
