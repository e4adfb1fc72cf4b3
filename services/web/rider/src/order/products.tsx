/** The products of the city, each with its picture, seats, the time until a car can come, and its price. */
import { useEffect, useRef } from 'preact/hooks';
import type { City } from '../../../shared/src/gateway/cities';
import { lineName } from '../../../shared/src/trip/line-names';
import { minutes } from '../../../shared/src/locale/local';
import { carKind } from './car-kind';
import { CarPicture } from './car-picture';
import { useNearby, type FreeCars } from './nearby';
import { change, plan } from './plan';
import type { Quote } from './quotes';
import { largeEnough, quoteFields } from './request';
import { t } from '../texts';
import { priceText } from '../places/way';

export const priceOf = (quote: Quote) => priceText(quote.price, { isOpen: !quote.dropoff, isEstimate: quote.is_estimate });

interface Props {
  city: City;
  quotes: ReadonlyMap<string, Quote> | undefined;
  chosen: Quote | undefined;
  /** Gets the free cars of the chosen product. */
  showCars: (cars: FreeCars | undefined) => void;
}

/** All products have a place in the list before their prices are there, so that nothing moves. */
export function Products(props: Props) {
  return (
    <fieldset class="products">
      <legend class="unseen">{t().product}</legend>
      {props.city.products.map((product) => (
        <Product key={product.id} {...props} product={product} />
      ))}
    </fieldset>
  );
}

function Product({ city, quotes, chosen, showCars, product }: Props & { product: City['products'][number] }) {
  const { id, name, seats } = product;
  const { from, at, passengers } = plan.value;
  const fits = largeEnough(city, passengers).includes(product);
  // The cars that are free now say nothing about a ride that is booked ahead.
  const cars = useNearby(city, fits && !at ? from : undefined, id, quoteFields(city, plan.value)?.needs.join());
  const isChosen = chosen?.product === id;
  useEffect(() => {
    if (isChosen) showCars(cars);
  }, [isChosen, cars, showCars]);
  const row = useRef<HTMLLabelElement>(null);
  // The rider must see what they order, also if the list is longer than the panel.
  useEffect(() => {
    if (isChosen) row.current?.scrollIntoView({ block: 'nearest' });
  }, [isChosen]);
  const quote = quotes?.get(id);
  // If no product has a price, a text below says why.
  const isRefused = !!quotes && quotes.size > 0 && !quote;
  const soonest = cars && (cars.length > 0 ? minutes(Math.min(...cars.map((car) => car.eta_s))) : t().noneFree);
  const state = !fits ? t().tooSmall : isRefused ? t().notHere : soonest;
  return (
    <label class="product" ref={row} data-chosen={isChosen} data-missing={!!quotes && !quote}>
      <input type="radio" name="product" value={id} checked={isChosen} disabled={!quote} onChange={() => change({ product: id })} />
      <CarPicture kind={carKind(product)} />
      <span class="product-name">
        <strong>{lineName(city.price_lines, name)}</strong>
        <small>{[seats && t().seats(seats), state].filter(Boolean).join(' · ')}</small>
      </span>
      {quote ? <span class="price">{priceOf(quote)}</span> : !quotes && <span class="price loading" />}
    </label>
  );
}
