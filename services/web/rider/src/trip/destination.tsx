/** The new price of a running trip with another destination. Nothing changes until the rider agrees. */
import { useEffect, useState } from 'preact/hooks';
import { open } from '../../../shared/src/page/address';
import { ApiError, post } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { persistently } from '../../../shared/src/gateway/persistent';
import { Problem } from '../../../shared/src/page/problem';
import { problemText } from '../../../shared/src/locale/problems';
import { stopMarks, useRoute } from '../../../shared/src/places/route';
import { Screen } from '../../../shared/src/page/screen';
import { texts } from '../../../shared/src/locale/texts';
import { Notices } from './notices';
import { plan } from '../order/plan';
import { PriceLines } from '../order/price-lines';
import type { Quote } from '../order/quotes';
import { keep, type NamedPlace } from '../places/recent';
import { apply, type Trip } from './rides';
import { fareOf, priceText } from '../places/way';

const t = texts(
  {
    title: 'New destination',
    whole: 'This is the price of the whole ride.',
    before: (price: string) => ` Previously: ${price}.`,
    use: 'Confirm destination',
    keep: 'Keep the destination',
    skip: 'Leave out the remaining stops',
  },
  {
    title: 'Neues Ziel',
    whole: 'Das ist der Preis der ganzen Fahrt.',
    before: (price) => ` Bisher: ${price}.`,
    use: 'Ziel übernehmen',
    keep: 'Ziel behalten',
    skip: 'Die übrigen Halte auslassen',
  },
);

function leave(): void {
  plan.value = {};
  open('/ride/');
}

export function NewDestination({ city, trip, to }: { city: City; trip: Trip; to: NamedPlace }) {
  const [quote, setQuote] = useState<Quote>();
  const [problem, setProblem] = useState<string>();
  const [round, setRound] = useState(0);
  const [isBusy, setBusy] = useState(false);
  const [skipsStops, setSkipsStops] = useState(false);
  const stopsAhead = trip.stops.slice(trip.reached_stops);
  const stops = skipsStops ? [] : stopsAhead;
  const { id } = trip;
  const { lat, lon } = to;
  useEffect(() => {
    const stop = new AbortController();
    setQuote(undefined);
    post('/v1/trips/{id}/destination/quote', { dropoff: { lat, lon }, ...(skipsStops && { stops: [] }) }, { id, signal: stop.signal }).then(setQuote, (error: unknown) => !stop.signal.aborted && setProblem(problemText(error)));
    return () => stop.abort();
  }, [id, lat, lon, skipsStops, round]);
  const agree = async () => {
    setBusy(true);
    setProblem(undefined);
    try {
      apply(await persistently(() => post('/v1/trips/{id}/destination', { quote_token: quote!.token, dropoff_place: to.chosen ?? null }, { id })));
      keep(to);
      leave();
    } catch (error) {
      setProblem(problemText(error));
      setBusy(false);
      if (error instanceof ApiError && error.reason.startsWith('QUOTE')) setRound(round + 1);
    }
  };
  const again = () => {
    setProblem(undefined);
    setRound(round + 1);
  };
  const { line, show } = useRoute(city.id, trip.pickup, to, stops);
  return (
    <Screen label={t().title} map={{ city, marks: [...stopMarks(stops), { id: 'to', at: to, look: 'dropoff' }], line, show }}>
      <Notices />
      <h1 class="chosen">
        {to.name}
        <small>{t().title}</small>
      </h1>
      <div role="status">
        {quote && <p class="total">{priceText(quote.price, { isOpen: false, isEstimate: quote.is_estimate })}</p>}
        {quote && <p class="hint">{t().whole + (trip.dropoff ? t().before(fareOf(trip)) : '')}</p>}
      </div>
      {stopsAhead.length > 0 && (
        <label class="choice">
          <input type="checkbox" checked={skipsStops} onChange={(event) => setSkipsStops(event.currentTarget.checked)} /> {t().skip}
        </label>
      )}
      {quote && <PriceLines city={city} quote={quote} />}
      {quote ? problem && <p role="alert">{problem}</p> : <Problem text={problem} again={again} />}
      <button class="main" disabled={!quote || isBusy} onClick={() => void agree()}>
        {t().use}
      </button>
      <button onClick={leave}>{t().keep}</button>
    </Screen>
  );
}
