/** Saves the edit of a booking, alone or with the later rides of its series. */
import { ApiError, get, post } from '../../../../shared/src/gateway/api';
import { persistently } from '../../../../shared/src/gateway/persistent';
import { instantOf, localText } from '../../../../shared/src/locale/zone';
import type { Trip } from './booking';
import { isSame, type Edit, type RideChanges } from './changes';

/** The events after which the form shows an outdated order. */
const ORDER_CHANGES = new Set(['TripEdited', 'TripMoved', 'DestinationChanged', 'PaymentMethodChanged']);
const ATTEMPTS_MAX = 3;

/** Each offer gives the trip a new version, but only a colleague's change is a conflict. */
async function versionToEdit({ id, version }: Trip): Promise<number> {
  const { trip, events } = await get('/v1/operator/trips/{id}', { id });
  return events.some((event) => event.version > version && ORDER_CHANGES.has(event.kind)) ? version : trip.version;
}

export async function saveEdit(trip: Trip, edit: Edit, attempt = 1): Promise<void> {
  const body = { ...edit, version: await versionToEdit(trip) };
  try {
    await persistently(() => post('/v1/operator/trips/{id}/edit', body, { id: trip.id }));
  } catch (error) {
    if (!(error instanceof ApiError && error.reason === 'TRIP_CHANGED') || attempt === ATTEMPTS_MAX) throw error;
    await saveEdit(trip, edit, attempt + 1);
  }
}

async function bookedRides(trip: Trip, pageToken?: string): Promise<Trip[]> {
  const page = await get('/v1/operator/bookings', { query: { city: trip.city, series: trip.series ?? '', page_token: pageToken } });
  return page.next_page_token ? [...page.trips, ...(await bookedRides(trip, page.next_page_token))] : page.trips;
}

/** Return trips have their places the other way round, so they are edited on their own. */
async function laterRides(trip: Trip): Promise<Trip[]> {
  const trips = await bookedRides(trip);
  return trips.filter((one) => Date.parse(one.pickup_at ?? '') > Date.parse(trip.pickup_at ?? '') && isSame(one.pickup, trip.pickup));
}

/** A later ride keeps its day, and gets the new time of day. */
function changesOnDay(ride: Trip, changes: RideChanges, zone: string): RideChanges {
  if (!changes.pickup_at || !ride.pickup_at) return changes;
  const [day] = localText(Date.parse(ride.pickup_at), zone).split('T');
  const [, time] = localText(Date.parse(changes.pickup_at), zone).split('T');
  return { ...changes, pickup_at: new Date(instantOf(`${day}T${time}`, zone)).toISOString() };
}

export async function saveSeriesEdit(trip: Trip, edit: Edit, changes: RideChanges, zone: string): Promise<void> {
  const rides = [{ id: trip.id, edit: { ...edit, version: await versionToEdit(trip) } }];
  for (const ride of await laterRides(trip)) {
    // oxlint-disable-next-line no-await-in-loop -- 200 requests at once would exceed the rate limit.
    const quote = edit.quote_token ? await persistently(() => post('/v1/operator/trips/{id}/edit/quote', changesOnDay(ride, changes, zone), { id: ride.id })) : undefined;
    rides.push({ id: ride.id, edit: { ...edit, version: ride.version, quote_token: quote?.token ?? null } });
  }
  await persistently(() => post('/v1/operator/trips/{id}/series/edit', { rides }, { id: trip.id }));
}
