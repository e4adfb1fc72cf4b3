/** A `<dialog>` that is open as long as it is shown. Afterwards, the keyboard and screen readers continue where they were. */
import type { RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

export function useModal(): RefObject<HTMLDialogElement | null> {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const before = document.activeElement;
    dialog.current?.showModal();
    // The browser does this only when a dialog closes before it is removed.
    const goBack = () => {
      if (document.activeElement === document.body && before instanceof HTMLElement) before.focus();
    };
    return () => queueMicrotask(goBack);
  }, []);
  return dialog;
}
