/** The last known position of a trip's car, and whether it is old. A driver's phone sends none while another app is in front. */
import { useEffect, useState } from 'preact/hooks';
import { cityNow } from '../../../shared/src/gateway/cities';
import { staleSince } from '../../../shared/src/gateway/freshness';
import { minutes } from '../../../shared/src/locale/local';
import { positions, type DriverPosition, type Trip } from './rides';

/** Phones report every four seconds, and some miss a few. */
const OLD_S = 30;
const CHECK_MS = 2_000;

/** `age` is in words, and is there only if the position is old. */
export function useCar(trip: Trip): { car: DriverPosition | undefined; age: string | undefined } {
  const seen = positions.value[trip.id];
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick((count) => count + 1), CHECK_MS);
    return () => clearInterval(timer);
  }, []);
  const ageS = seen ? (cityNow() - seen.recordedAt) / 1000 : 0;
  // Without a connection of the rider's own, the strip above the page says how old everything is.
  const isOld = ageS >= OLD_S && staleSince.value === undefined;
  return { car: seen ?? trip.driver_position ?? undefined, age: isOld ? ageText(ageS) : undefined };
}

/** It changes seldom, because screen readers announce each change. */
function ageText(seconds: number): string {
  return seconds < 60 ? `${OLD_S}\u00a0s` : minutes(Math.floor(seconds / 60) * 60);
}
