/** The page that corrects a booking. It asks for a price only when a change affects it. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { ApiError, post } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { useServedCity } from '../../city/served';
import type { LiveCity } from '../../live/feed';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { open } from '../../../../shared/src/page/address';
import { say } from '../../parts/notice';
import { useLoaded } from '../../parts/data/load';
import { Waiting } from '../../parts/layout';
import { AccountFields, useAccount } from '../account';
import { agreedFields, AgreedPriceField } from '../agreed-price';
import { NoteField, PaymentField, ProductField } from '../fields';
import { Folds } from '../folds';
import { useMapChoice } from '../map-choice';
import { NeedsField } from '../needs';
import { PlaceField } from '../place-field';
import { NO_DESTINATION, usualPlaces, type Place } from '../places';
import { Price, usePrice } from '../price';
import { destinationOf, missingPlace, type Ride } from '../ride';
import { Way } from '../way';
import { WhenFields } from '../when';
import { loadBooking, type Booking } from './booking';
import { editOf, rideChanges, type RideChanges } from './changes';
import { saveEdit, saveSeriesEdit } from './save';

export function EditBooking({ city, id }: { city: LiveCity; id: string }): JSX.Element {
  const { value: booking, problem, reload } = useLoaded(id, (signal) => loadBooking(city.city, id, signal));
  return (
    <main class="page">
      <div class="page-head">
        <a class="back" href={`/console/trips/${id}`}>
          {t('View trip', 'Zur Fahrt')}
        </a>
        <h1>{t('Edit the booking', 'Bestellung ändern')}</h1>
      </div>
      {booking ? <EditForm live={city} booking={booking} /> : <Waiting problem={problem} reload={reload} lines={8} />}
    </main>
  );
}

function EditForm({ live, booking }: { live: LiveCity; booking: Booking }): JSX.Element {
  const { city } = live;
  const { trip, caller } = booking;
  const served = useServedCity(city.id);
  const from = useRef<HTMLInputElement>(null);
  const to = useRef<HTMLInputElement>(null);
  const passengerField = useRef<HTMLInputElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const [ride, setRide] = useState(booking.ride);
  const [when, setWhen] = useState(booking.when);
  const [agreedText, setAgreedText] = useState('');
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const change = (part: Partial<Ride>): void => setRide((before) => ({ ...before, ...part }));
  const { end, setEnd, chooseOnMap } = useMapChoice(city, ride, change);
  const account = useAccount(city.id, trip.billing?.customer ?? '', caller);
  const usual = usualPlaces(caller, city);
  const ofRide = rideChanges(booking, { ride, when, account }, city.time_zone);
  const agreed = agreedFields(agreedText, city.currency);
  const changes = ofRide && agreed && { ...ofRide, ...agreed };
  const needsQuote = !changes || Object.keys(changes).length > 0;
  const price = usePrice(live, needsQuote ? changes : undefined, (body) => post('/v1/operator/trips/{id}/edit/quote', body, { id: trip.id }));

  const save = async (priced: RideChanges, form: FormData): Promise<void> => {
    const edit = { ...editOf(booking, { ride, when, account }, priced, form), quote_token: price.quote?.token ?? null };
    if (form.has('series')) await saveSeriesEdit(trip, edit, priced, city.time_zone);
    else await saveEdit(trip, edit);
    open(`/console/trips/${trip.id}`);
    say(t('Booking updated.', 'Die Bestellung ist geändert.'));
  };
  const failed = (error: unknown): void => {
    const reason = error instanceof ApiError ? error.reason : '';
    setProblem(reason === 'TRIP_CHANGED' ? t('Somebody else has changed this booking. Reload the page to see how.', 'Jemand anderes hat diese Bestellung geändert. Laden Sie die Seite neu.') : problemText(error));
    if (reason.includes('QUOTE')) price.renew();
    setBusy(false);
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    setProblem(missingPlace(ride));
    if (price.problem) price.renew();
    if (!changes || (needsQuote && !price.quote)) return;
    setBusy(true);
    save(changes, new FormData(event.currentTarget as HTMLFormElement)).catch(failed);
  };
  return (
    <div class="desk">
      <form class="booking card" onSubmit={submit}>
        {caller && <p translate={false}>{[caller.name, caller.phone].filter(Boolean).join(' · ')}</p>}
        <PlaceField label={t('Pickup', 'Abholort')} city={city} input={from} value={ride.pickup} choose={(pickup: Place | undefined) => change({ pickup })} usual={usual} near={destinationOf(ride)} focused={() => setEnd('pickup')} />
        <PlaceField label={t('Destination', 'Ziel')} city={city} input={to} value={ride.dropoff} choose={(dropoff: Ride['dropoff']) => change({ dropoff })} usual={usual} none={NO_DESTINATION} near={ride.pickup} focused={() => setEnd('dropoff')} />
        <Folds city={city} served={served} ride={ride} change={change} usual={usual} isForOthers={!!trip.passenger} passengerField={passengerField} next={() => button.current?.focus()} />
        <WhenFields city={live} when={when} change={setWhen} booked={booking.when} />
        <div class="pair">
          <ProductField city={city} served={served} product={ride.product} change={(product) => change({ product })} />
          {!account.choice && <PaymentField served={served} caller={caller} kept={trip.billing ? undefined : trip.payment_method} />}
        </div>
        <AccountFields account={account} caller={caller} before={trip.billing ? { fields: trip.billing.fields, ...(trip.billing.cost_centre && { cost_centre: trip.billing.cost_centre }) } : undefined} />
        <NeedsField needs={served?.needs ?? []} wanted={ride.needs} change={(needs) => change({ needs })} />
        <NoteField note={trip.note_to_driver} />
        {ride.dropoff !== NO_DESTINATION && <AgreedPriceField text={agreedText} currency={city.currency} change={setAgreedText} />}
        {trip.series && when.kind === 'later' && (
          <label class="choice">
            <input type="checkbox" name="series" /> {t('Also change the later rides of the series from this pickup', 'Auch die späteren Fahrten des Dauerauftrags ab diesem Abholort ändern')}
          </label>
        )}
        {needsQuote && <Price price={price} />}
        {trip.dropoff && <p class="hint">{needsQuote ? t(`Price before this change: ${money(trip.fare)}`, `Preis vor dieser Änderung: ${money(trip.fare)}`) : t(`The price stays ${money(trip.fare)}.`, `Der Preis bleibt ${money(trip.fare)}.`)}</p>}
        {problem && <p role="alert">{problem}</p>}
        <button class="main" ref={button} disabled={isBusy}>
          {t('Save changes', 'Änderungen speichern')}
        </button>
      </form>
      <Way city={live} pickup={ride.pickup} dropoff={destinationOf(ride)} stops={ride.stops} nearest={undefined} end={end} choose={(at) => void chooseOnMap(at)} />
    </div>
  );
}
