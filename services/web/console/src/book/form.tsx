/**
 * The form of an order by phone. Enter moves from the phone number to the pickup, the destination and the price, and then books: a
 * known caller needs five keys after the number.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError, post, type Schemas } from '../../../shared/src/gateway/api';
import { persistently } from '../../../shared/src/gateway/persistent';
import { useServedCity } from '../city/served';
import type { LiveCity } from '../live/feed';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import { AccountFields, useAccount } from './account';
import { agreedFields, AgreedPriceField } from './agreed-price';
import { NoteField, PaymentField, ProductField } from './fields';
import { Fold, Folds } from './folds';
import { useNearest } from './free-cars';
import { useMapChoice } from './map-choice';
import { NeedsField } from './needs';
import { OpenTrips } from './open-trips';
import { PhoneField } from './phone';
import { PlaceField } from './place-field';
import { NO_DESTINATION, usualPlaces, type Caller, type Place } from './places';
import { bookingText, Price, usePrice } from './price';
import { destinationOf, emptyRide, missingIn, orderFields, quoteFields, type Ride } from './ride';
import { bookSeries, Prices, seriesText, usePrices, type BookedSeries } from './several';
import { Way } from './way';
import { timeFields, WhenFields, type When } from './when';

/** What the form has when it opens. Another cab of a call has the pickup and the time of the one before. */
export interface Start {
  phone: string;
  pickup?: Place | undefined;
  dropoff?: Place | undefined;
  when?: When;
  isAnother?: boolean;
  /** The id of the customer who pays. */
  customer?: string | undefined;
}

export interface Booking {
  trip: Schemas['OperatorTripView'];
  /** The caller's name, or else their number. */
  name: string;
  another: Start;
}

interface Props {
  city: LiveCity;
  start: Start;
  booked: (booking: Booking) => void;
  bookedSeries: (series: BookedSeries, name: string) => void;
}

export function BookingForm({ city: live, start, booked, bookedSeries }: Props) {
  const { city } = live;
  const served = useServedCity(city.id);
  const phone = useRef<HTMLInputElement>(null);
  const nameField = useRef<HTMLInputElement>(null);
  const passengerField = useRef<HTMLInputElement>(null);
  const from = useRef<HTMLInputElement>(null);
  const to = useRef<HTMLInputElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const [caller, setCaller] = useState<Caller>();
  const [name, setName] = useState('');
  const [ride, setRide] = useState<Ride>({ ...emptyRide(city.products[0]?.id ?? ''), pickup: start.pickup, dropoff: start.dropoff });
  const [when, setWhen] = useState<When>(start.when ?? { kind: 'now' });
  const [agreedText, setAgreedText] = useState('');
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const change = (part: Partial<Ride>) => setRide((before) => ({ ...before, ...part }));
  const usual = usualPlaces(caller, city);
  const dropoff = destinationOf(ride);
  const account = useAccount(city.id, start.customer, caller);
  const route = quoteFields(city.id, ride, caller);
  const wanted = route && account.isKnown ? { ...route, ...account.quoteFields } : undefined;
  const time = timeFields(when, city.time_zone);
  const plan = when.kind === 'several' ? when.plan : undefined;
  const agreed = agreedFields(agreedText, city.currency);
  const price = usePrice(live, caller && wanted && time && agreed && { phone: caller.phone, ...wanted, ...time, ...agreed }, (body) => post('/v1/operator/quotes', body));
  const prices = usePrices(live, caller && wanted && plan && { phone: caller.phone, ride: wanted, plan });
  const pricing = plan ? prices : price;
  const nearest = useNearest(city.id, ride, when.kind === 'now');
  const { end, setEnd, chooseOnMap } = useMapChoice(city, ride, change);
  useEffect(() => {
    phone.current?.focus();
    // Leaving the field finds the caller.
    if (start.phone) (start.isAnother ? passengerField : start.pickup ? to : from).current?.focus();
  }, [start]);

  const book = async (person: Caller, form: FormData) => {
    const who = { phone: person.phone, ...(name.trim() && { name: name.trim() }) };
    const order = { ...orderFields(ride, form), ...account.orderFields(form) };
    if (plan) return bookedSeries(await bookSeries(prices.priced!, { ...who, order, plan }), order.passenger?.name ?? who.name ?? who.phone);
    const body = { ...who, ...order, ...time, quote_token: price.quote!.token, waits_for_call: when.kind === 'later' && when.waitsForCall };
    // An order without an answer is sent again at once. Later it would have a new price, and count as a second ride.
    const trip = await persistently(() => post('/v1/operator/trips', body));
    return booked({ trip, name: who.name ?? who.phone, another: { phone: who.phone, pickup: ride.pickup, when, isAnother: true, customer: account.form?.id ?? '' } });
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    // Unless something is missing, the page says that it is computing the price, or why it cannot.
    setProblem(missingIn(ride, caller));
    if (!caller || !(plan ? prices.priced : price.quote)) {
      // The button also tries again to get a price.
      if (pricing.problem) pricing.renew();
      return;
    }
    setBusy(true);
    book(caller, new FormData(event.currentTarget as HTMLFormElement)).catch((error: unknown) => {
      setProblem(problemText(error));
      // The price may have expired, or somebody else has used it.
      if (error instanceof ApiError && error.reason.includes('QUOTE')) pricing.renew();
      setBusy(false);
    });
  };
  return (
    <div class="desk">
      <form class="booking card" onSubmit={submit}>
        <div class="pair">
          <PhoneField
            city={city}
            input={phone}
            caller={caller}
            known={start.phone}
            found={(person) => {
              setCaller(person);
              if (person) setName(person.name ?? '');
              // If the user has left the field with Tab, the focus does not move.
              const isWaiting = document.activeElement === phone.current;
              if (person && isWaiting) (person.name ? from : nameField).current?.focus();
            }}
          />
          <label>
            {t('Name', 'Name')}
            <input
              ref={nameField}
              name="name"
              value={name}
              onInput={(event) => setName(event.currentTarget.value)}
              maxLength={100}
              autocomplete="off"
              onKeyDown={(event) => {
                if (event.key !== 'Enter') return;
                event.preventDefault();
                from.current?.focus();
              }}
            />
          </label>
        </div>
        {/* During one call, its rides are above the form. */}
        {caller && !start.isAnother && <OpenTrips city={live} caller={caller} />}
        <PlaceField
          label={t('Pickup', 'Abholort')}
          city={city}
          input={from}
          value={ride.pickup}
          choose={(pickup: Place | undefined) => {
            change({ pickup });
            if (pickup) to.current?.focus();
          }}
          usual={usual}
          near={dropoff}
          focused={() => setEnd('pickup')}
        />
        <PlaceField
          label={t('Destination', 'Ziel')}
          city={city}
          input={to}
          value={ride.dropoff}
          choose={(place: Ride['dropoff']) => {
            change({ dropoff: place });
            if (place) button.current?.focus();
          }}
          usual={usual.filter((place) => place.name !== ride.pickup?.name)}
          none={NO_DESTINATION}
          near={ride.pickup}
          focused={() => setEnd('dropoff')}
        />
        <Folds
          city={city}
          served={served}
          ride={ride}
          change={change}
          usual={usual}
          isForOthers={!!start.isAnother || !!caller?.open_trips.some((trip) => trip.passenger)}
          passengerField={passengerField}
          next={() => (!ride.pickup ? from : !ride.dropoff ? to : button).current?.focus()}
        >
          {when.kind !== 'several' && (
            <Fold title={t('Agreed price', 'Vereinbarter Preis')} isFilled={!!agreedText.trim()}>
              <AgreedPriceField text={agreedText} currency={city.currency} change={setAgreedText} />
            </Fold>
          )}
        </Folds>
        <WhenFields city={live} when={when} change={setWhen} />
        <div class="pair">
          <ProductField city={city} served={served} product={ride.product} change={(product) => change({ product })} />
          {!account.choice && <PaymentField served={served} caller={caller} />}
        </div>
        <AccountFields account={account} caller={caller} />
        <NeedsField needs={served?.needs ?? []} wanted={ride.needs} change={(needs) => change({ needs })} />
        <NoteField />
        {plan ? <Prices prices={prices} zone={city.time_zone} /> : <Price price={price} />}
        {nearest && <p class="nearest">{nearest.driver ? t(`Nearest available car: ${nearest.minutes} min`, `Nächster freier Wagen: ${nearest.minutes} min`) : t('No suitable car is available right now.', 'Im Moment ist kein passender Wagen frei.')}</p>}
        {problem && <p role="alert">{problem}</p>}
        <button class="main" ref={button} disabled={isBusy} aria-describedby="price">
          {prices.priced ? seriesText(prices.priced) : bookingText(price.quote)}
        </button>
      </form>
      <Way city={live} pickup={ride.pickup} dropoff={dropoff} stops={ride.stops} nearest={nearest} end={end} choose={(at) => void chooseOnMap(at)} />
    </div>
  );
}
