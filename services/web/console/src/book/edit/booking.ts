/** Loads a booking in the shape of the form. */
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { localText } from '../../../../shared/src/locale/zone';
import type { ChosenPlace } from '../../../../shared/src/places/chosen-place';
import type { City } from '../../live/feed';
import { findCaller, NO_DESTINATION, placeAt, type Caller, type Place } from '../places';
import type { Ride } from '../ride';
import type { When } from '../when';

export type Trip = Schemas['OperatorTripView'];

export interface Booking {
  trip: Trip;
  ride: Ride;
  when: When;
  /** The order of a desk has none. */
  caller: Caller | undefined;
}

async function placeOfTrip(city: City, at: { lat: number; lon: number }, chosen: ChosenPlace | null): Promise<Place> {
  const name = chosen?.name ?? chosen?.address;
  return name && chosen ? { name, chosen, lat: at.lat, lon: at.lon } : placeAt(city, at);
}

async function callerOf(city: City, trip: Trip, signal: AbortSignal): Promise<Caller | undefined> {
  const rider = await get('/v1/operator/riders/{id}', { id: trip.rider ?? '', signal });
  return rider.phone ? findCaller(rider.phone, city) : undefined;
}

export async function loadBooking(city: City, id: string, signal: AbortSignal): Promise<Booking> {
  const { trip } = await get('/v1/operator/trips/{id}', { id, signal });
  const stops = trip.stops.map(async (stop, key) => ({ key, place: await placeOfTrip(city, stop, stop.place), waitMin: String(stop.wait_s / 60) }));
  const ride: Ride = {
    pickup: trip.pickup ? await placeOfTrip(city, trip.pickup, trip.pickup_place) : undefined,
    dropoff: trip.dropoff ? await placeOfTrip(city, trip.dropoff, trip.dropoff_place) : NO_DESTINATION,
    stops: await Promise.all(stops),
    product: trip.product,
    needs: trip.needs.filter((need) => !need.includes(':')),
    passengers: String(trip.passengers || ''),
    luggage: String(trip.luggage || ''),
    passengerName: trip.passenger?.name ?? '',
    passengerPhone: trip.passenger?.phone ?? '',
  };
  const when: When = trip.pickup_at ? { kind: 'later', at: localText(Date.parse(trip.pickup_at), city.time_zone), waitsForCall: trip.waits_for_call } : { kind: 'now' };
  return { trip, ride, when, caller: await callerOf(city, trip, signal).catch(() => undefined) };
}
