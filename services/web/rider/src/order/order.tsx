/** The last step before a ride: product and price, time, payment, and who rides. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { open, query, redirect } from '../../../shared/src/page/address';
import { ApiError, post } from '../../../shared/src/gateway/api';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { lazy } from '../../../shared/src/page/lazy';
import { amount, kilometres, minutes, when } from '../../../shared/src/locale/local';
import { needName } from '../../../shared/src/trip/needs';
import { persistently } from '../../../shared/src/gateway/persistent';
import { problemText } from '../../../shared/src/locale/problems';
import { MeetingPoint } from '../../../shared/src/places/meeting-point';
import { endMarks, stopMarks, useRoute } from '../../../shared/src/places/route';
import { Screen } from '../../../shared/src/page/screen';
import { Icon } from '../parts/icon';
import { carMarks, type FreeCars } from './nearby';
import { Notices } from '../trip/notices';
import { change, keepPlaces, needs, plan } from './plan';
import { PriceLines } from './price-lines';
import { priceOf, Products } from './products';
import { useQuotes, type Quote } from './quotes';
import { orderFields } from './request';
import { apply, running, show as showTrip } from '../trip/rides';
import { t } from '../texts';
import { addCard, cardName, cards, chooseInCar, defaultCard, loadWallet, paysInCar, waysInCar } from '../payment/wallet';
import { PlannedWay } from '../places/way';

const Business = lazy(async () => (await import('../payment/business')).Business);
const PaymentDialog = lazy(async () => (await import('../payment/payment-dialog')).PaymentDialog);
const PassengerDialog = lazy(async () => (await import('./passenger-dialog')).PassengerDialog);
const OptionsDialog = lazy(async () => (await import('./options-dialog')).OptionsDialog);
const WayDialog = lazy(async () => (await import('./way-dialog')).WayDialog);
const WhenDialog = lazy(async () => (await import('./when-dialog')).WhenDialog);


/** More would cover the way. */
const CARS_SHOWN = 5;

type Order = Parameters<typeof post<'/v1/trips'>>[1];
type DialogName = 'when' | 'payment' | 'options' | 'passenger' | 'way';

export function OrderPage({ city }: { city: City }) {
  const { from, stops = [], to, isOpen, at, passenger, business, product = city.products[0]?.id } = plan.value;
  const [round, setRound] = useState(0);
  const offered = useQuotes(city, round);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  /** The city wants an earlier ride to be paid first. */
  const [isOwing, setOwing] = useState(false);
  // After the search for a stop, the rider chooses how long the car waits there.
  const [dialog, setDialog] = useState<DialogName | undefined>(query.peek().has('way') ? 'way' : undefined);
  const [cars, setCars] = useState<FreeCars>();
  const optionsButton = useRef<HTMLButtonElement>(null);
  useEffect(() => void persistently(loadWallet).catch(() => undefined), []);
  // Somebody has opened the address without places.
  const isPlanned = !!from && !!(to || isOpen);
  useEffect(() => {
    if (!isPlanned) redirect('/ride/');
  }, [isPlanned]);
  const unansweredRef = useRef<{ wish: string; body: Order }>(undefined);
  const { line, show } = useRoute(city.id, from, to, stops);
  const chosen = offered?.quotes.get(product ?? '') ?? offered?.quotes.values().next().value;
  const priceBefore = usePriceBefore(chosen, business?.name);
  if (!isPlanned) return null;

  const inCar = paysInCar(city);
  const [firstInCar] = waysInCar(city);
  const needsCard = !business && !inCar && cards.value?.length === 0;
  /** A rider has one ride for themselves at a time. */
  const needsPassenger = !at && !passenger && !isBusy && running.value.some((trip) => !trip.passenger);
  const close = () => setDialog(undefined);
  const showFurther = (next: DialogName) => {
    setDialog(next);
    // When the next dialog closes, the keyboard goes back to where it was before it opened.
    queueMicrotask(() => optionsButton.current?.focus());
  };
  const request = async () => {
    if (!chosen) return;
    setBusy(true);
    setProblem(undefined);
    const fields = { ...orderFields(city, plan.value), ...(at && { pickup_at: new Date(at).toISOString() }) };
    const wish = JSON.stringify([offered?.wanted, chosen.product, fields]);
    // If nobody knows whether the last request has arrived, the same one is sent again, and not one with a newer price. So a lost
    // connection never leads to two rides.
    const before = unansweredRef.current?.wish === wish ? unansweredRef.current.body : undefined;
    const body: Order = before ?? { quote_token: chosen.token, ...fields };
    unansweredRef.current = { wish, body };
    try {
      const trip = await persistently(() => post('/v1/trips', body));
      keepPlaces(plan.value);
      apply(trip);
      showTrip(trip.id);
      // The back button must not lead to the same order, and the next ride can be a private one.
      change({ isAnother: false, business: undefined });
      open('/ride/');
    } catch (error) {
      if (error instanceof ApiError && !error.isOpen) unansweredRef.current = undefined;
      setProblem(problemText(error));
      setBusy(false);
      if (error instanceof ApiError && error.reason.startsWith('QUOTE')) setRound(round + 1);
      setOwing(error instanceof ApiError && error.reason === 'DEBTS_OPEN');
    }
  };
  const length = chosen ? `${chosen.pickup_at ? t().allow(minutes(chosen.promised_duration_s)) : minutes(chosen.duration_s)} · ${kilometres(chosen.distance_m)}` : '';
  const marks = [...carMarks(cars?.slice(0, CARS_SHOWN)), ...stopMarks(stops), ...endMarks('pickup', from, line[0]), ...endMarks('dropoff', to, line.at(-1), length)];
  const options = chosenOptions(city);
  return (
    <Screen
      label={t().yourRide}
      map={{ city, marks, line, show }}
      panelMax={57}
      bar={
        <>
          <a class="button icon" href="/ride/search?for=to" aria-label={t().back}>
            <Icon name="back" />
          </a>
          <ShortWay from={from.name} to={to?.name ?? t().noDestination} />
        </>
      }
    >
      <Notices />
      <h1 class="unseen">{t().yourRide}</h1>
      <a class="way whole-way" href="/ride/search?for=to">
        <PlannedWay />
      </a>
      <MeetingPoint city={city} end="pickup" place={from} stop={line[0]} />
      {chosen?.surge_amount && <p class="hint surge">{t().surge(amount(chosen.surge_amount))}</p>}
      <Products city={city} quotes={offered?.quotes} chosen={chosen} showCars={setCars} />
      {!to ? <p class="hint">{t().byWay}</p> : chosen?.is_estimate && <p class="hint">{t().byMeter}</p>}
      <MeetingPoint city={city} end="dropoff" place={to} stop={line.at(-1)} />
      <PriceLines city={city} quote={chosen} />
      <div class="action">
        {priceBefore && (
          <p class="notice" role="status">
            {t().priceChanged(amount(priceBefore))}
          </p>
        )}
        {!at && chosen?.is_suitable_online === false && <p class="notice">{t().nobodySuitable}</p>}
        {options.length > 0 && <p class="chosen-options">{options.join(' · ')}</p>}
        <Business city={city} />
        <div class="order-options">
          <button onClick={() => setDialog('when')}>
            <Icon name="recent" size={18} />
            {at ? when(at, city.time_zone, 'moment') : t().now}
          </button>
          <button onClick={() => setDialog('payment')}>
            <Icon name={business ? 'work' : inCar === 'CASH' ? 'cash' : 'card'} size={18} />
            {business ? t().ACCOUNT : inCar ? t()[inCar] : defaultCard.value ? cardName(defaultCard.value).replace(/•+\s/, '') : t().payment}
          </button>
          <button ref={optionsButton} onClick={() => setDialog('options')}>
            <Icon name="options" size={18} />
            {t().options}
          </button>
        </div>
        {(problem ?? offered?.problem) && <p role="alert">{problem ?? offered?.problem}</p>}
        {isOwing && (
          <a class="button main" href="/ride/payment">
            {t().payDebts}
          </a>
        )}
        {needsPassenger ? (
          <button class="main" onClick={() => setDialog('passenger')}>
            {t().whoElse}
          </button>
        ) : needsCard ? (
          <div class="buttons">
            {firstInCar && <button onClick={() => chooseInCar(firstInCar)}>{firstInCar === 'CASH' ? t().payCash : t().TERMINAL}</button>}
            <button class="main" onClick={() => addCard('/ride/order').catch((error) => setProblem(problemText(error)))}>
              {t().addCard}
            </button>
          </div>
        ) : (
          <button class={isOwing ? '' : 'main'} disabled={!chosen || isBusy || !!offered?.problem} onClick={request}>
            {isBusy ? t().ordering : at ? t().book : t().order}
            {chosen && !isBusy && ` · ${priceOf(chosen)}`}
          </button>
        )}
      </div>
      {dialog === 'when' && <WhenDialog city={city} now={cityNow()} close={close} />}
      {dialog === 'options' && <OptionsDialog city={city} show={showFurther} close={close} />}
      {dialog === 'payment' && <PaymentDialog city={city} close={close} />}
      {dialog === 'passenger' && <PassengerDialog close={close} />}
      {dialog === 'way' && <WayDialog close={close} />}
    </Screen>
  );
}

/** The two ends over the map of a phone. On a wide screen, the panel has the whole way instead. */
function ShortWay({ from, to }: { from: string; to: string }) {
  return (
    <a class="button short-way" href="/ride/search?for=to">
      <span>
        <span class="unseen">{t().pickup}: </span>
        {from}
      </span>
      <strong>
        <span class="unseen">{t().destination}: </span>
        {to}
      </strong>
    </a>
  );
}

/** What the rider has chosen under Options, and what the places have from earlier rides. */
function chosenOptions(city: City): string[] {
  const { from, stops = [], to, passengers = 1, luggage = 0, passenger, note } = plan.value;
  return [
    passenger && t().rideFor(passenger.name),
    (passengers > 1 || luggage > 0) && t().counts(passengers, luggage),
    ...city.needs.filter((need) => needs.value.includes(need.id)).map(needName),
    ...stops.map((stop) => t().via(stop.name)),
    ...[from, to].flatMap((place) => [place?.chosen?.entrance, place?.chosen?.note]),
    note?.trim(),
  ].filter((text): text is string => !!text);
}

/** The price that the rider saw before for the same ride, if it is another one now. Prices expire after some minutes. */
function usePriceBefore(chosen: Quote | undefined, customer: string | undefined): Quote['price'] {
  const lastRef = useRef<Quote>(undefined);
  const [before, setBefore] = useState<Quote['price']>(null);
  // A customer can have other prices.
  useEffect(() => {
    lastRef.current = undefined;
  }, [customer]);
  useEffect(() => {
    if (!chosen) return;
    const last = lastRef.current;
    lastRef.current = chosen;
    const ride = (one: Quote) => JSON.stringify([one.pickup, one.stops, one.dropoff, one.product, one.needs, one.passengers, one.luggage, one.pickup_at]);
    if (!last || ride(last) !== ride(chosen)) setBefore(null);
    else if (last.price?.amount_minor !== chosen.price?.amount_minor) setBefore(last.price);
  }, [chosen]);
  return before;
}
