/** The prices of a ride for all products. They are requested again when they expire. */
import { useEffect, useState } from 'preact/hooks';
import { ApiError, post, type Schemas } from '../../../shared/src/gateway/api';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { problemText } from '../../../shared/src/locale/problems';
import { plan } from './plan';
import { largeEnough, quoteFields } from './request';

export type Quote = Schemas['QuoteView'];

/** A new price is there before the old one expires. */
const EARLY_MS = 5_000;
/** Without a connection, the app asks again after this time. */
const RETRY_MS = 4_000;
const SOONEST_MS = 10_000;

export interface Quotes {
  /** The request that they answer. */
  wanted: string;
  /** By product. */
  quotes: ReadonlyMap<string, Quote>;
  /** Set if no product has a price. */
  problem?: string | undefined;
}

export function useQuotes(city: City, round: number): Quotes | undefined {
  const [quotes, setQuotes] = useState<Quotes>();
  const [again, setAgain] = useState(0);
  const { at } = plan.value;
  const fields = quoteFields(city, plan.value);
  // The price of a booked ride is that of its time.
  const wanted = fields && JSON.stringify({ ...fields, ...(at && { pickup_at: new Date(at).toISOString() }) });
  useEffect(() => {
    if (!wanted) return undefined;
    let isCurrent = true;
    let timer = 0;
    const ride = JSON.parse(wanted) as NonNullable<ReturnType<typeof quoteFields>>;
    const all = largeEnough(city, ride.passengers).map(({ id }) => post('/v1/quotes', { ...ride, product: id }));
    void Promise.allSettled(all).then((answers) => {
      if (!isCurrent) return;
      const good = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
      const bad = answers.find((answer) => answer.status === 'rejected');
      const known = new Map(good.map((quote) => [quote.product, quote]));
      setQuotes({ wanted, quotes: known, problem: good.length === 0 && bad ? problemText(bad.reason) : undefined });
      const expiry = Math.min(...good.map((quote) => Date.parse(quote.expires_at ?? '') || Infinity));
      const wait = expiry - cityNow() - EARLY_MS;
      const isRefused = bad?.reason instanceof ApiError && bad.reason.status >= 400 && bad.reason.status < 500;
      const next = Number.isFinite(wait) ? Math.max(wait, SOONEST_MS) : isRefused ? undefined : RETRY_MS;
      if (next !== undefined) timer = window.setTimeout(() => setAgain((count) => count + 1), next);
    });
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [city, again, round, wanted]);
  // A price is valid for its ride only. After a change, the new one needs a moment.
  return quotes?.wanted === wanted ? quotes : undefined;
}
