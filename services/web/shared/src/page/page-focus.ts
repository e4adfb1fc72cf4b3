/** Moves the focus into a page that was opened, so that the keyboard and screen readers continue there. */
import { useEffect, useRef } from 'preact/hooks';
import { path } from './address';

export function usePageFocus(): void {
  const page = path.value;
  const lastRef = useRef(page);
  useEffect(() => {
    const wasOpened = lastRef.current !== page;
    lastRef.current = page;
    if (wasOpened) focusPage();
  }, [page]);
}

export function focusPage(): void {
  // Some pages have put the focus into a field.
  const main = document.activeElement === document.body ? document.querySelector('main') : null;
  if (!main) return;
  main.tabIndex = -1;
  main.focus({ preventScroll: true });
}
