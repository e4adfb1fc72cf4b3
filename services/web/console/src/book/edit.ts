/** Fills the booking form from a trip that is to be corrected. */
import type { BillingDetails } from '../../../shared/src/billing/billing';
import { get, post, type Schemas } from '../../../shared/src/gateway/api';
import { localText } from '../../../shared/src/locale/zone';
import type { ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { City } from '../live/feed';
import { t } from '../locale/language';
import type { Start } from './form';
import { NO_DESTINATION, placeAt, type Place } from './places';
import type { Ride } from './ride';

type Trip = Schemas['OperatorTripView'];

export interface Edited {
  trip: Trip;
  ride: Ride;
  billing: BillingDetails | undefined;
}

async function placeOfTrip(city: City, at: { lat: number; lon: number }, chosen: ChosenPlace | null): Promise<Place> {
  const name = chosen?.name ?? chosen?.address;
  return name && chosen ? { name, chosen, lat: at.lat, lon: at.lon } : placeAt(city, at);
}

export async function startOfEdit(city: City, id: string, signal: AbortSignal): Promise<Start> {
  const { trip } = await get('/v1/operator/trips/{id}', { id, signal });
  const rider = await get('/v1/operator/riders/{id}', { id: trip.rider ?? '', signal });
  const stops = trip.stops.map(async (stop, key) => ({ key, place: await placeOfTrip(city, stop, stop.place), waitMin: String(stop.wait_s / 60) }));
  const ride: Ride = {
    pickup: trip.pickup ? await placeOfTrip(city, trip.pickup, trip.pickup_place) : undefined,
    dropoff: trip.dropoff ? await placeOfTrip(city, trip.dropoff, trip.dropoff_place) : NO_DESTINATION,
    stops: await Promise.all(stops),
    product: trip.product,
    needs: trip.needs,
    passengers: String(trip.passengers || ''),
    luggage: String(trip.luggage || ''),
    passengerName: trip.passenger?.name ?? '',
    passengerPhone: trip.passenger?.phone ?? '',
  };
  const billing = trip.billing ? { fields: trip.billing.fields, ...(trip.billing.cost_centre && { cost_centre: trip.billing.cost_centre }) } : undefined;
  // Once the search has begun, the booked time may be too near to be booked again.
  const at = trip.state === 'SCHEDULED' && trip.pickup_at ? localText(Date.parse(trip.pickup_at), city.time_zone) : undefined;
  return {
    phone: rider.phone,
    pickup: ride.pickup,
    when: at ? { kind: 'later', at, waitsForCall: trip.waits_for_call } : { kind: 'now' },
    customer: trip.billing?.customer ?? '',
    edited: { trip, ride, billing },
  };
}

/** Offers the corrected trip to the driver of the old one. If they cannot take it, dispatch finds another. */
export async function offerToSameDriver(old: Trip, corrected: Trip): Promise<void> {
  if (!old.driver || corrected.state === 'SCHEDULED') return;
  const note = t('The booking was edited', 'Die Bestellung wurde geändert');
  await post('/v1/operator/trips/{id}/assign', { driver: old.driver, note }, { id: corrected.id }).catch(() => undefined);
}
