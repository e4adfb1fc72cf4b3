/** Loads the ended trips that fit the filters, page by page, and their totals. */
import { useEffect, useState } from 'preact/hooks';
import { post, type ApiError, type Schemas } from '../../../../shared/src/gateway/api';
import { useLoaded } from '../../parts/data/load';

export type Search = Parameters<typeof post<'/v1/operator/trip-search'>>[1];
type Trip = Schemas['OperatorTripView'];

/** The search begins when the person has not typed for this time. */
const PAUSE_MS = 250;

export function useSettled(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

/** Trips do not contain the names, numbers and plates of accounts, so the search gets the ids of those that fit. */
async function withPeople(search: Search, signal: AbortSignal): Promise<Search> {
  if (!search.text) return search;
  const { riders, drivers } = await post('/v1/operator/accounts/search', { text: search.text, city: search.city ?? null }, { signal }).catch((error: ApiError) => {
    // A city whose people sign in elsewhere has no accounts.
    if (error.reason !== 'SIGN_IN_NOT_CONFIGURED') throw error;
    return { riders: [], drivers: [] };
  });
  return { ...search, text_riders: riders.map(({ id }) => id), text_drivers: drivers.map(({ id }) => id) };
}

interface Pages {
  key: string;
  /** With the people whom its text names. */
  search: Search;
  trips: Trip[];
  next: string | null;
}

export function useEndedTrips(wanted: Search) {
  const key = JSON.stringify(wanted);
  const first = useLoaded(key, async (signal): Promise<Pages> => {
    const search = await withPeople(wanted, signal);
    const page = await post('/v1/operator/trip-search', search, { signal });
    return { key, search, trips: page.trips, next: page.next_page_token ?? null };
  });
  const [more, setMore] = useState<{ first: Pages; all: Pages; isBusy?: boolean; problem?: ApiError }>();
  const added = more?.first === first.value ? more : undefined;
  const pages = added?.all ?? first.value;
  const sums = useLoaded(first.value?.key, async (signal) => ({ key: first.value!.key, ...(await post('/v1/operator/trip-totals', first.value!.search, { signal })) }));
  const loadOlder = () => {
    if (!first.value || !pages?.next) return;
    const before = { first: first.value, all: pages };
    setMore({ ...before, isBusy: true });
    post('/v1/operator/trip-search', { ...pages.search, page_token: pages.next }).then(
      (page) => setMore({ ...before, all: { ...pages, trips: [...pages.trips, ...page.trips], next: page.next_page_token ?? null } }),
      (problem: ApiError) => setMore({ ...before, problem }),
    );
  };
  return {
    /** Those of the filters before stay while `isCurrent` is false. */
    pages,
    isCurrent: pages?.key === key,
    problem: first.problem,
    reload: first.reload,
    totals: { ...sums, value: sums.value?.key === key ? sums.value : undefined },
    older: { load: loadOlder, isBusy: added?.isBusy ?? false, problem: added?.problem },
  };
}
