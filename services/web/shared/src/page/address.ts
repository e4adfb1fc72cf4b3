/** The address of the page. What a page shows, such as its filters and selection, is in the address, so it can be shared. */
import { computed, signal } from '@preact/signals';

const current = signal(new URL(location.href));
addEventListener('popstate', () => {
  current.value = new URL(location.href);
});

/** The path after the app's folder, such as `/trips`. */
export const path = computed(() => current.value.pathname.replace(/^\/[^/]+/, '') || '/');
export const query = computed(() => current.value.searchParams);

/** Opens a page of the app. */
export function open(to: string): void {
  history.pushState(null, '', to);
  current.value = new URL(location.href);
  scrollTo(0, 0);
}

/** Opens a page in place of the present one, which has nothing to show. Otherwise the back button would lead to it again and again. */
export function redirect(to: string): void {
  history.replaceState(null, '', to);
  current.value = new URL(location.href);
}

/** Changes parameters of the address. Without a value, a parameter is removed. The back button skips the change, if it is small. */
export function setQuery(changes: Record<string, string | undefined>, small = false): void {
  const url = new URL(location.href);
  for (const [name, value] of Object.entries(changes)) {
    if (value) url.searchParams.set(name, value);
    else url.searchParams.delete(name);
  }
  if (url.href === location.href) return;
  // Coordinates and lists are easier to read with commas.
  const text = url.href.replaceAll('%2C', ',');
  if (small) history.replaceState(null, '', text);
  else history.pushState(null, '', text);
  current.value = url;
}

/** Follows links within the app without loading the page again. */
export function followLinks(base: string): void {
  addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey;
    if (!link || !isPlain || event.defaultPrevented || link.target || !link.href.startsWith(location.origin + base)) return;
    // Such as the licences, which are a file.
    if (link.pathname.includes('.')) return;
    event.preventDefault();
    open(link.href);
  });
}
