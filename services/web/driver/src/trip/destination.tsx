/** Sets or changes the destination of the driver's trip. The new price is shown before it counts. */
import { useEffect, useState } from 'preact/hooks';
import { ApiError, post, type Schemas } from '../../../shared/src/gateway/api';
import { chosenPlace } from '../../../shared/src/places/chosen-place';
import type { City } from '../../../shared/src/gateway/cities';
import { amount, kilometres } from '../../../shared/src/locale/local';
import { useModal } from '../../../shared/src/page/modal';
import { detailOf, doubtOf, findPlaces, type FoundPlace } from '../../../shared/src/places/places';
import { texts } from '../../../shared/src/locale/texts';
import { position } from '../shift/position';
import { driverProblem } from '../problems';
import type { Shift, Trip } from '../shift/shift';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    set: 'Set destination',
    change: 'Change destination',
    search: 'Where to?',
    none: 'No results.',
    price: 'Price of the whole ride',
    estimate: 'Estimate for the whole ride',
    before: (sum: string) => `Previously: ${sum}.`,
    tell: 'Tell the passenger the price first.',
    confirm: 'Confirm destination',
    back: 'Back',
  },
  {
    set: 'Ziel eingeben',
    change: 'Ziel ändern',
    search: 'Wohin?',
    none: 'Keine Treffer.',
    price: 'Preis der ganzen Fahrt',
    estimate: 'Schätzung für die ganze Fahrt',
    before: (sum) => `Bisher: ${sum}.`,
    tell: 'Nennen Sie dem Fahrgast zuerst den Preis.',
    confirm: 'Ziel übernehmen',
    back: 'Zurück',
  },
);

/** The pause in typing after which places are searched. */
const TYPING_MS = 200;

export function ChangeDestination({ shift, trip }: { shift: Shift; trip: Trip }) {
  const [isOpen, setOpen] = useState(false);
  const title = trip.dropoff ? t().change : t().set;
  return (
    <>
      <button class={trip.dropoff ? 'quiet' : 'navigate'} onClick={() => setOpen(true)}>
        {title}
      </button>
      {isOpen && <DestinationDialog shift={shift} trip={trip} title={title} close={() => setOpen(false)} />}
    </>
  );
}

function DestinationDialog({ shift, trip, title, close }: { shift: Shift; trip: Trip; title: string; close: () => void }) {
  const dialog = useModal();
  const { isBusy, problem, run } = useAction();
  const [text, setText] = useState('');
  const [priced, setPriced] = useState<{ place: FoundPlace; quote: Schemas['QuoteView'] }>();
  const price = async (place: FoundPlace) => {
    const quote = await post('/v1/trips/{id}/destination/quote', { dropoff: { lat: place.lat, lon: place.lon } }, { id: trip.id });
    setPriced({ place, quote });
  };
  const confirm = async ({ place, quote }: NonNullable<typeof priced>) => {
    try {
      shift.showOwn(await post('/v1/trips/{id}/destination', { quote_token: quote.token, dropoff_place: chosenPlace(place) }, { id: trip.id }));
      close();
    } catch (error) {
      // The error asks the driver to check the new price.
      if (error instanceof ApiError && error.reason === 'QUOTE_EXPIRED') await price(place);
      throw error;
    }
  };
  return (
    <dialog class="confirm destination" ref={dialog} aria-labelledby="destination" onClose={close}>
      <h1 id="destination">{title}</h1>
      {priced ? (
        <>
          <p class="place">
            {priced.place.name}
            <small>{[priced.place.area, kilometres(priced.quote.distance_m)].filter(Boolean).join(' · ')}</small>
          </p>
          <p class="pay">
            <span>{priced.quote.is_estimate ? t().estimate : t().price}</span> <strong>{amount(priced.quote.price)}</strong>
          </p>
          <p>
            {trip.dropoff && t().before(amount(trip.fare))} {t().tell}
          </p>
        </>
      ) : (
        <>
          <label>
            {t().search}
            <input type="search" autocomplete="off" maxLength={200} value={text} onInput={(event) => setText(event.currentTarget.value)} />
          </label>
          <Results city={shift.city} text={text.trim()} isBusy={isBusy} choose={(place) => run(() => price(place))} />
        </>
      )}
      {problem && <p role="alert">{problem}</p>}
      <div class="buttons">
        <button onClick={priced ? () => setPriced(undefined) : close}>{t().back}</button>
        {priced && (
          <button class="main" disabled={isBusy} onClick={() => run(() => confirm(priced))}>
            {t().confirm}
          </button>
        )}
      </div>
    </dialog>
  );
}

function Results({ city, text, isBusy, choose }: { city: City; text: string; isBusy: boolean; choose: (place: FoundPlace) => void }) {
  const [found, setFound] = useState<readonly FoundPlace[] | string>();
  useEffect(() => {
    if (!text) return undefined;
    const stop = new AbortController();
    const failed = (error: unknown) => stop.signal.aborted || setFound(driverProblem(error));
    const timer = setTimeout(() => void findPlaces(city, text, position.peek(), stop.signal).then(setFound, failed), TYPING_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [city, text]);
  if (!text || found === undefined) return null;
  if (typeof found === 'string') return <p role="alert">{found}</p>;
  if (found.length === 0) return <p role="status">{t().none}</p>;
  return (
    <ul class="results">
      {found.map((place) => (
        <li key={`${place.name} ${place.lat} ${place.lon}`}>
          <button class="place" disabled={isBusy} onClick={() => choose(place)}>
            {place.name} <small>{doubtOf(place) ?? detailOf(place)}</small>
          </button>
        </li>
      ))}
    </ul>
  );
}
