/**
 * While the car drives, the panel ends below the buttons of the next step, so that the map has the rest of the screen. A tap on the handle
 * or scrolling unfolds it for a while.
 */
import type { RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

/** The panel shows everything down to the last of these. A message from the rider must not go unseen. */
const SHOWN = '.fold, .conversation > [aria-live] > *';
/** The panel folds again after this time without a touch, unless the driver reads or types in it. */
const IDLE_MS = 20_000;
const IN_USE = 'dialog[open], .conversation-lines, input:not([type="checkbox"]):focus, :focus-visible';
const TOUCHES = ['pointerdown', 'scroll', 'keydown'];

/** Each new `step` of the trip begins folded, and at the top. */
export function useFold(canFold: boolean, step: string): { section: RefObject<HTMLElement | null>; isFolded: boolean; toggle: () => void } {
  const section = useRef<HTMLElement>(null);
  const [openAt, setOpenAt] = useState<string>();
  const isFolded = canFold && openAt !== step;
  useEffect(() => section.current?.parentElement?.scrollTo({ top: 0 }), [step]);
  useEffect(() => {
    const panel = section.current?.parentElement;
    if (!canFold || !panel) return undefined;
    return isFolded ? keepFolded(panel, () => setOpenAt(step)) : whenIdle(panel, () => setOpenAt(undefined));
  }, [canFold, isFolded, step]);
  return { section, isFolded, toggle: () => setOpenAt(isFolded ? step : undefined) };
}

function keepFolded(panel: HTMLElement, unfold: () => void): () => void {
  const measure = (): void => {
    const last = [...panel.querySelectorAll(SHOWN)].at(-1);
    if (last) panel.style.setProperty('--fold', `${Math.ceil(last.getBoundingClientRect().bottom - panel.getBoundingClientRect().top + panel.scrollTop)}px`);
  };
  const scrolled = (): void => {
    if (panel.scrollTop > 0) unfold();
  };
  const changes = new MutationObserver(measure);
  changes.observe(panel, { childList: true, characterData: true, subtree: true, attributeFilter: ['hidden'] });
  panel.style.scrollPaddingBottom = '0';
  panel.scrollTo({ top: 0 });
  measure();
  panel.addEventListener('scroll', scrolled);
  addEventListener('resize', measure);
  return () => {
    changes.disconnect();
    panel.removeEventListener('scroll', scrolled);
    removeEventListener('resize', measure);
    for (const name of ['--fold', 'scroll-padding-bottom']) panel.style.removeProperty(name);
  };
}

function whenIdle(panel: HTMLElement, fold: () => void): () => void {
  let timer = 0;
  const wait = (): void => {
    clearTimeout(timer);
    timer = window.setTimeout(() => (panel.querySelector(IN_USE) ? wait() : fold()), IDLE_MS);
  };
  wait();
  for (const type of TOUCHES) panel.addEventListener(type, wait);
  return () => {
    clearTimeout(timer);
    for (const type of TOUCHES) panel.removeEventListener(type, wait);
  };
}
