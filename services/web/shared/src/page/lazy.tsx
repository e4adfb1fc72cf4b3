/** Parts of the apps whose code is loaded when they are first shown. The service worker stores it for times without a network. */
import { signal } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { focusPage } from './page-focus';
import { Problem } from './problem';
import { texts } from '../locale/texts';

const t = texts(
  { loading: 'Loading', failed: 'This section could not be loaded. Check your network.' },
  { loading: 'Wird geladen', failed: 'Dieser Teil konnte nicht geladen werden. Prüfen Sie Ihr Netz.' },
);

/** A whole page. Its skeleton is shown meanwhile. */
export function lazyPage<P extends object>(load: () => Promise<FunctionComponent<P>>): FunctionComponent<P> {
  return lazy(load, true);
}

export function lazy<P extends object>(load: () => Promise<FunctionComponent<P>>, isPage = false): FunctionComponent<P> {
  const loaded = signal<{ View: FunctionComponent<P> } | undefined>(undefined);
  const hasFailed = signal(false);
  return function Lazy(props: P) {
    useEffect(() => {
      if (loaded.peek()) return;
      load().then(
        (View) => (loaded.value = { View }),
        () => (hasFailed.value = true),
      );
    }, []);
    const isLoaded = !!loaded.value;
    // The page was not there yet when the address changed, so it could not get the focus.
    useLayoutEffect(() => {
      if (isPage && isLoaded) focusPage();
    }, [isLoaded]);
    if (loaded.value) return <loaded.value.View {...props} />;
    // Browsers remember that a module has failed, and after an update of the gateway its file has another name.
    const problem = hasFailed.value ? <Problem text={t().failed} again={() => location.reload()} needsTap={!isPage} /> : null;
    return isPage ? <div class="page">{problem ?? <LoadingRows />}</div> : problem;
  };
}

/** The skeleton of a list. */
export function LoadingRows() {
  return (
    <div class="loading-rows" role="status">
      <span class="unseen">{t().loading}</span>
      <div class="loading" />
      <div class="loading" />
      <div class="loading" />
    </div>
  );
}
