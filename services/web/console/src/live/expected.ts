/** When the driver of a trip is expected, in the parts that pages show. */
import { clockTime, roughly } from '../../../shared/src/locale/format';
import type { LiveTrip } from './feed';

export interface Expected {
  /** `15:11` */
  time: string;
  /** `6 min` */
  left: string;
  /** Whether it is the arrival at the destination. Otherwise it is that at the pickup. */
  isOfRide: boolean;
}

/** The gateway estimates only while a driver with a known position drives to the pickup or to a destination. */
export function expectedArrival(trip: LiveTrip | undefined, now: number, timeZone: string): Expected | undefined {
  if (!trip?.expected_at) return undefined;
  // A car that has not arrived is never due in the past.
  const at = Math.max(Date.parse(trip.expected_at), now);
  return {
    time: clockTime(at, timeZone, 'time'),
    left: roughly(Math.max((at - now) / 1000, 60)),
    isOfRide: trip.state === 'IN_PROGRESS',
  };
}
