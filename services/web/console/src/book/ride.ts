/** The ride that a caller asks for, and the parts of the requests that describe it. */
import { t } from '../locale/language';
import { isPlace, type Caller, type Option, type Place } from './places';

export interface Stop {
  /** Stays the same when another stop is removed. */
  key: number;
  place: Place | undefined;
  /** As it is typed. */
  waitMin: string;
}

/** The fields of the form. Numbers are as they are typed. */
export interface Ride {
  pickup: Place | undefined;
  /** A place, or `NO_DESTINATION`. */
  dropoff: Place | Option | undefined;
  stops: readonly Stop[];
  product: string;
  needs: string[];
  passengers: string;
  luggage: string;
  passengerName: string;
  passengerPhone: string;
}

export function emptyRide(product: string): Ride {
  return { pickup: undefined, dropoff: undefined, stops: [], product, needs: [], passengers: '', luggage: '', passengerName: '', passengerPhone: '' };
}

export const destinationOf = ({ dropoff }: Ride) => (isPlace(dropoff) ? dropoff : undefined);

const point = ({ lat, lon }: Place) => ({ lat, lon });

/** What keeps the ride from having a price. */
export function missingIn(ride: Ride, caller: Caller | undefined): string | undefined {
  if (!caller) return t('Type the phone number, and press Enter.', 'Geben Sie die Telefonnummer ein, und drücken Sie die Eingabetaste.');
  return missingPlace(ride);
}

export function missingPlace(ride: Ride): string | undefined {
  if (!ride.pickup) return t('Choose the pickup from the list or on the map.', 'Wählen Sie den Abholort aus der Liste oder auf der Karte.');
  if (!ride.dropoff) return t('Choose the destination from the list or on the map.', 'Wählen Sie das Ziel aus der Liste oder auf der Karte.');
  if (ride.stops.some((stop) => !stop.place)) return t('Choose a place for each stop.', 'Wählen Sie für jeden Zwischenhalt einen Ort.');
  if (ride.stops.length > 0 && !destinationOf(ride)) return t('A ride with stops needs a destination.', 'Eine Fahrt mit Zwischenhalten braucht ein Ziel.');
  return undefined;
}

/** What the price depends on, apart from the time. It is undefined while something is missing. */
export function quoteFields(city: string, ride: Ride, caller: Caller | undefined) {
  return missingIn(ride, caller) ? undefined : { city, ...routeFields(ride) };
}

/** For a ride without a missing place. */
export function routeFields(ride: Ride) {
  const dropoff = destinationOf(ride);
  return {
    pickup: point(ride.pickup!),
    ...(dropoff && { dropoff: point(dropoff) }),
    ...(ride.stops.length > 0 && { stops: ride.stops.map(({ place, waitMin }) => ({ lat: place!.lat, lon: place!.lon, wait_s: Math.round(Number(waitMin) * 60) })) }),
    ...(ride.product && { product: ride.product }),
    ...(ride.needs.length > 0 && { needs: ride.needs }),
    ...(ride.passengers && { passengers: Number(ride.passengers) }),
    ...(ride.luggage && { luggage: Number(ride.luggage) }),
  };
}
export type QuoteFields = NonNullable<ReturnType<typeof quoteFields>>;

/** What an order of one ride or of a series says besides its prices. `note` and `payment` are fields of the form. */
export function orderFields(ride: Ride, form: FormData) {
  const note = String(form.get('note') ?? '').trim();
  // A way to pay in the car, or the id of a card.
  const payment = String(form.get('payment') ?? '');
  const name = ride.passengerName.trim();
  const dropoff = destinationOf(ride);
  return {
    ...(payment === 'CASH' || payment === 'TERMINAL' ? ({ payment_method: payment } as const) : payment && { payment_method: 'CARD' as const, card: payment }),
    ...(note && { note }),
    ...(name && { passenger: { name, phone: ride.passengerPhone.trim() || null } }),
    ...(ride.pickup?.chosen && { pickup_place: ride.pickup.chosen }),
    ...(dropoff?.chosen && { dropoff_place: dropoff.chosen }),
    ...(ride.stops.length > 0 && { stop_places: ride.stops.map((stop) => stop.place?.chosen ?? null) }),
  };
}
export type OrderFields = ReturnType<typeof orderFields>;
