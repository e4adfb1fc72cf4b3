/** What people call a trip: who rides, from where and to where. */
import { placeTitle, type ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { Place } from '../../../shared/src/gateway/cities';
import type { City } from '../live/feed';
import { Named } from '../parts/name';
import { chosenOrAddress, OPEN_ORDER, riderName } from '../parts/data/names';
import { t } from '../locale/language';

/** A trip of the API or of the live map. */
export interface TitledTrip {
  rider?: string | null | undefined;
  rider_name?: string | null | undefined;
  passenger_name?: string | null | undefined;
  is_street_ride?: boolean | undefined;
  pickup: Place | null;
  dropoff: Place | null;
  pickup_place?: ChosenPlace | null | undefined;
  dropoff_place?: ChosenPlace | null | undefined;
}

export const FROM_THE_STREET = t('Street hail', 'Einsteiger');

/** The passenger, or else who has ordered. */
export function whoRides(trip: TitledTrip): string {
  if (trip.passenger_name) return trip.passenger_name;
  if (trip.is_street_ride) return FROM_THE_STREET;
  // Recordings do not name the rider.
  return trip.rider_name || (trip.rider ? riderName(trip.rider) : t('Rider', 'Fahrgast'));
}

/** The name of a place without its area and entrance. */
export function shortPlace(city: City, at: Place | null, place: ChosenPlace | null | undefined): string {
  return placeTitle(place) ?? chosenOrAddress(city, at, undefined) ?? OPEN_ORDER;
}

/** A street hail gets a destination only if the driver enters one. */
const hasOnlyPickup = (trip: TitledTrip) => !!trip.is_street_ride && !trip.dropoff;

export function tripWay(city: City, trip: TitledTrip): string {
  if (hasOnlyPickup(trip)) return shortPlace(city, trip.pickup, trip.pickup_place);
  return `${shortPlace(city, trip.pickup, trip.pickup_place)} → ${shortPlace(city, trip.dropoff, trip.dropoff_place)}`;
}

/** `Ana Lopez · Ferry Building → 20th & Valencia` */
export function tripTitle(city: City, trip: TitledTrip): string {
  return `${whoRides(trip)} · ${tripWay(city, trip)}`;
}

export function TripRider({ trip }: { trip: TitledTrip }) {
  return (
    <bdi translate={false}>
      <Named text={whoRides(trip)} />
    </bdi>
  );
}

export function TripWay({ city, trip }: { city: City; trip: TitledTrip }) {
  if (hasOnlyPickup(trip)) return <Named text={tripWay(city, trip)} />;
  return (
    <>
      <bdi>
        <Named text={shortPlace(city, trip.pickup, trip.pickup_place)} />
      </bdi>
      <span class="hint"> → </span>
      <bdi>
        <Named text={shortPlace(city, trip.dropoff, trip.dropoff_place)} />
      </bdi>
    </>
  );
}

export function TripTitle({ city, trip }: { city: City; trip: TitledTrip }) {
  return (
    <>
      <TripRider trip={trip} />
      <span class="hint"> · </span>
      <TripWay city={city} trip={trip} />
    </>
  );
}
