/** The price of one ride for a caller. */
import { useEffect } from 'preact/hooks';
import type { Schemas } from '../../../shared/src/gateway/api';
import { distance, money, roughly } from '../../../shared/src/locale/format';
import type { LiveCity } from '../live/feed';
import { useLoaded } from '../parts/data/load';
import { decimal, t } from '../locale/language';
import { problemText } from '../locale/problems';

/** A price is requested again this long before it expires, so that it still counts when the operator presses the button. */
const RENEW_MS = 15_000;

/** The price of the ride, as soon as everything that it depends on is known. */
export function usePrice<Wanted extends object>(live: LiveCity, wanted: Wanted | undefined, ask: (wanted: Wanted) => Promise<Schemas['QuoteView']>) {
  const key = wanted && JSON.stringify(wanted);
  const loaded = useLoaded(key, async () => ({ key, quote: await ask(wanted!) }));
  const isCurrent = loaded.value?.key === key;
  const quote = isCurrent ? loaded.value?.quote : undefined;
  const renew = loaded.reload;
  useEffect(() => {
    if (!quote?.expires_at) return undefined;
    const left = (Date.parse(quote.expires_at) - live.now()) / live.speed.value - RENEW_MS;
    const timer = setTimeout(renew, Math.max(left, 1000));
    return () => clearTimeout(timer);
  }, [quote, live, renew]);
  return { quote, problem: key ? loaded.problem : undefined, isWanted: !!key, renew };
}

/** The text of the button that books. */
export function bookingText(quote: Schemas['QuoteView'] | undefined): string {
  if (!quote) return t('Book', 'Bestellen');
  if (!quote.dropoff) return t('Book without a destination', 'Ohne Ziel bestellen');
  const price = money(quote.price);
  return quote.is_estimate ? t(`Book for about ${price}`, `Bestellen für etwa ${price}`) : t(`Book for ${price}`, `Bestellen für ${price}`);
}

export function Price({ price: { quote, problem, isWanted } }: { price: ReturnType<typeof usePrice> }) {
  if (problem) return <p role="alert">{problemText(problem)}</p>;
  return (
    <>
      <p id="price" class="price" role="status">
        {quote ? (
          <Quoted quote={quote} />
        ) : isWanted ? (
          t('Calculating the price…', 'Der Preis wird berechnet…')
        ) : (
          t('Enter the caller, pickup and destination to see the price.', 'Der Preis erscheint, wenn Anrufer, Abholort und Ziel bekannt sind.')
        )}
      </p>
      {quote?.is_suitable_online === false && !quote.pickup_at && (
        <p role="alert">{t('No nearby car meets the requirements. Agree on a later time, or offer the trip to another fleet.', 'Kein Wagen in der Nähe hat die gewünschten Merkmale. Vereinbaren Sie eine spätere Zeit, oder bieten Sie die Fahrt einer anderen Flotte an.')}</p>
      )}
    </>
  );
}

function Quoted({ quote }: { quote: Schemas['QuoteView'] }) {
  const price = money(quote.price);
  const promised = roughly(quote.promised_duration_s);
  return (
    <>
      {quote.dropoff ? (
        <>
          <b>{price}</b> {quote.pickup_at ? t(`allow ${promised}`, `${promised} einplanen`) : roughly(quote.duration_s)}, {distance(quote.distance_m)}
          {quote.is_estimate && t(', estimated: the metered fare applies', ', geschätzt: Es gilt Taxameter oder Strecke')}
        </>
      ) : (
        <>
          <b>{t(`From ${price}`, `Ab ${price}`)}</b> {t('Metered fare', 'Abrechnung nach Taxameter oder Strecke')}
        </>
      )}
      {quote.surge_bp > 10_000 && t(`, includes surge ${decimal(quote.surge_bp / 10_000)}×`, `, mit Zuschlag ${decimal(quote.surge_bp / 10_000)}×`)}
    </>
  );
}
