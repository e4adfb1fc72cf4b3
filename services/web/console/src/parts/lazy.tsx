/** Components whose code is loaded when they are first shown. */
import { signal } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { useEffect } from 'preact/hooks';
import { staleSince, whenBack } from '../../../shared/src/gateway/freshness';
import { t } from '../locale/language';

const later: (() => Promise<unknown>)[] = [];

/** Loads all components that were not shown yet, one after another, so that pages open at once when they are needed. */
export async function loadAll(): Promise<void> {
  for (let load = later.shift(); load; load = later.shift()) {
    // oxlint-disable-next-line no-await-in-loop
    await load();
  }
}

/** A part of a page shows nothing until it is loaded. */
export function lazy<P extends object>(load: () => Promise<FunctionComponent<P>>, isPart = false): FunctionComponent<P> {
  const loaded = signal<{ View: FunctionComponent<P> } | undefined>(undefined);
  const hasFailed = signal(false);
  const start = () => load().then((View) => (loaded.value = { View }));
  let hasFailedBefore = false;
  later.push(() => start().catch(() => (hasFailedBefore = true)));
  return function Lazy(props: P) {
    useEffect(() => {
      if (loaded.value) return undefined;
      let isShown = true;
      // Browsers remember that a module has failed until the page is loaded again. Around a part, there can be a form that is filled in.
      const attempt = (mayReload: boolean) =>
        start().catch(() => {
          hasFailed.value = true;
          if (mayReload && isShown && !isPart) location.reload();
        });
      void attempt(hasFailedBefore && navigator.onLine && staleSince.peek() === undefined);
      const stop = whenBack(() => void (loaded.peek() ?? attempt(true)));
      return () => {
        isShown = false;
        stop();
      };
    }, []);
    if (loaded.value) return <loaded.value.View {...props} />;
    if (isPart) return hasFailed.value ? <p role="alert">{t('This section could not be loaded. Check the connection and reload the page.', 'Dieser Teil konnte nicht geladen werden. Prüfen Sie die Verbindung, und laden Sie die Seite neu.')}</p> : null;
    return (
      <main class="page message" aria-busy={!hasFailed.value}>
        {/* After an update of the gateway, the files of an open page have other names. */}
        {hasFailed.value && <p role="alert">{t('The page could not be loaded. Check the connection and reload it.', 'Die Seite konnte nicht geladen werden. Prüfen Sie die Verbindung, und laden Sie sie neu.')}</p>}
        {hasFailed.value && <button onClick={() => location.reload()}>{t('Reload', 'Neu laden')}</button>}
      </main>
    );
  };
}
