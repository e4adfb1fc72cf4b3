/** The places of a ride below each other, with their entrances and notes. */
import type { ComponentChildren } from 'preact';
import type { ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { City } from '../../../shared/src/gateway/cities';
import { amount, minutes } from '../../../shared/src/locale/local';
import { TripPlace } from './place-name';
import { plan } from '../order/plan';
import type { Trip } from '../trip/rides';
import { t } from '../texts';

function Line({ place, wait_s: wait = 0, children }: { place: ChosenPlace | null | undefined; wait_s?: number; children: ComponentChildren }) {
  const more = [place?.entrance, place?.note, wait > 0 && t().waits(minutes(wait))].filter(Boolean).join(' · ');
  return (
    <span>
      {children}
      {more && <small>{more}</small>}
    </span>
  );
}

/** The lines of the ride that the rider is about to order, for an element with the class `way`. */
export function PlannedWay() {
  const { from, stops = [], to } = plan.value;
  return (
    <>
      <Line place={from?.chosen}>{from?.name}</Line>
      {stops.map((stop) => (
        <Line key={`${stop.lat} ${stop.lon}`} place={stop.chosen} wait_s={stop.wait_s}>
          {stop.name}
        </Line>
      ))}
      <Line place={to?.chosen}>{to?.name ?? t().noDestination}</Line>
    </>
  );
}

export function TripWay({ city, trip, hasPrice = false }: { city: City; trip: Trip; hasPrice?: boolean }) {
  return (
    <div class="way">
      <Line place={trip.pickup_place}>
        <TripPlace city={city} at={trip.pickup} place={trip.pickup_place} />
      </Line>
      {trip.stops.map((stop) => (
        <Line key={`${stop.lat} ${stop.lon}`} place={stop.place} wait_s={stop.wait_s}>
          <TripPlace city={city} at={stop} place={stop.place} />
        </Line>
      ))}
      <Line place={trip.dropoff_place}>
        {hasPrice && <b class="way-price">{fareOf(trip)}</b>}
        <TripPlace city={city} at={trip.dropoff} place={trip.dropoff_place} />
      </Line>
    </div>
  );
}

/** A price before the ride. The taximeter or the driven way can decide the real one. */
export function priceText(price: Trip['fare'], { isOpen, isEstimate }: { isOpen: boolean; isEstimate: boolean }): string {
  if (isOpen) return t().atLeast(amount(price));
  return isEstimate ? t().about(amount(price)) : amount(price);
}

export const fareOf = (trip: Trip) => priceText(trip.fare, { isOpen: !trip.dropoff, isEstimate: !!trip.meter });
