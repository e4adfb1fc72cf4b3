/** Tells rider and driver from when waiting at the pickup or at a stop costs money, and how much. */
import type { JSX } from 'preact';
import type { Schemas } from '../gateway/api';
import { amount, when } from '../locale/local';
import { texts } from '../locale/texts';

const t = texts(
  { paid: (time: string, price: string) => `Paid waiting from ${time}: ${price} per minute.` },
  { paid: (time, price) => `Wartezeit kostet ab ${time} ${price} pro Minute.` },
);

export function PaidWaiting({ trip, zone }: { trip: Schemas['TripView']; zone: string }): JSX.Element | null {
  const { paid_waiting_at: from, waiting_per_minute: price } = trip;
  const isWaiting = trip.state === 'ARRIVED' || trip.is_at_stop;
  return isWaiting && from && price ? <p class="hint">{t().paid(when(from, zone), amount(price))}</p> : null;
}
