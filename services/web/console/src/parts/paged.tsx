/** A list that the gateway sends in pages. Loading it again keeps as many pages as are shown. */
import { useState } from 'preact/hooks';
import { t } from '../locale/language';
import { Waiting } from './layout';
import { useLoaded, type Loaded } from './data/load';

interface ListPage<T> {
  items: T[];
  next: string | null;
}

export interface Paged<T> extends Pick<Loaded<T>, 'problem' | 'reload'> {
  /** `undefined` until the list of this key has arrived. */
  items: T[] | undefined;
  /** Adds a page, if there is one. */
  more: (() => void) | undefined;
}

export function usePaged<T>(key: string, loadPage: (token: string | undefined, stop: AbortSignal) => Promise<ListPage<T>>): Paged<T> {
  const [wanted, setWanted] = useState({ key, pages: 1 });
  const pages = wanted.key === key ? wanted.pages : 1;
  const { value, problem, reload } = useLoaded(`${pages} ${key}`, async (stop) => {
    const from = async (token: string | undefined, left: number): Promise<ListPage<T>> => {
      const page = await loadPage(token, stop);
      if (left === 1 || !page.next) return page;
      const rest = await from(page.next, left - 1);
      return { items: [...page.items, ...rest.items], next: rest.next };
    };
    return { key, pages, ...(await from(undefined, pages)) };
  });
  const list = value?.key === key ? value : undefined;
  return { items: list?.items, problem, reload, more: list?.next ? () => setWanted({ key, pages: list.pages + 1 }) : undefined };
}

/** What stands below such a list: that it loads, why it does not, or the button for older entries. */
export function ListEnd({ list }: { list: Paged<unknown> }) {
  if (!list.items || list.problem) return <Waiting problem={list.problem} reload={list.reload} />;
  if (!list.more) return null;
  return (
    <p class="more-rows">
      <button onClick={list.more}>{t('Show older', 'Ältere zeigen')}</button>
    </p>
  );
}
