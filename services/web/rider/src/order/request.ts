/** The plan as parts of requests. One ride and a series have the same ones. */
import { placeTitle, type ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { City, Place } from '../../../shared/src/gateway/cities';
import { needs, type Plan } from './plan';
import { paysInCar } from '../payment/wallet';

const point = ({ lat, lon }: Place) => ({ lat, lon });

/** What the price depends on, apart from the product and the time. It is undefined while an end of the ride is missing. */
export function quoteFields(city: City, { from, to, isOpen, stops = [], passengers, luggage, business }: Plan) {
  if (!from || !(to || isOpen)) return undefined;
  return {
    city: city.id,
    pickup: point(from),
    ...(to && { dropoff: point(to) }),
    ...(stops.length > 0 && { stops: stops.map(({ lat, lon, wait_s }) => ({ lat, lon, wait_s })) }),
    ...(passengers && { passengers }),
    ...(luggage && { luggage }),
    ...(business && { billing: business.payer }),
    // The rider may have chosen them in another city, which does not offer them.
    needs: needs.value.filter((id) => city.needs.some((need) => need.id === id)),
  };
}

/** What an order says besides its prices. */
export function orderFields(city: City, { from, to, stops = [], passenger, note, business }: Plan) {
  const words = (place: Plan['from']) => (business ? forInvoice(place) : place?.chosen);
  const pickup = words(from);
  const dropoff = words(to);
  return {
    ...(business ? { billing: { ...business.payer, ...business.details } } : { payment_method: paysInCar(city) ?? ('CARD' as const) }),
    ...(note?.trim() && { note: note.trim() }),
    ...(passenger && { passenger }),
    ...(pickup && { pickup_place: pickup }),
    ...(dropoff && { dropoff_place: dropoff }),
    ...(stops.length > 0 && { stop_places: stops.map((stop) => words(stop) ?? null) }),
  };
}

/** An invoice shows coordinates for a place without a name, such as the position of the phone. */
function forInvoice(place: Plan['from']): ChosenPlace | undefined {
  if (!place?.isNearest || placeTitle(place.chosen)) return place?.chosen;
  return { ...place.chosen, name: place.name, address: place.area ?? null };
}

/** The products with enough seats. A stored city can lack the seats. */
export function largeEnough(city: City, passengers = 1): City['products'] {
  return city.products.filter((product) => !(product.seats < passengers));
}
