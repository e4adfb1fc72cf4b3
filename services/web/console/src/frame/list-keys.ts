/**
 * Moves through the rows of every list with j, k and the arrow keys. A row takes part if it has one link or button with the class `opens`
 * or the attribute `data-row`. That element gets the focus, so Enter opens it, and screen readers read it.
 */
import './list-keys.css';

const OPENER = '.opens, [data-row]';
const ROW = 'tr, li';
const LETTERS: Record<string, number> = { j: 1, k: -1 };
const ARROWS: Record<string, number> = { ArrowDown: 1, ArrowUp: -1 };

const isShown = (element: Element) => element.getClientRects().length > 0;

function openersIn(part: Element | null): HTMLElement[] {
  return Array.from(part?.querySelectorAll<HTMLElement>(OPENER) ?? []).filter(isShown);
}

/** The opener of the row that has the focus. */
function focusedOpener(focused: Element): HTMLElement | undefined {
  return focused.closest<HTMLElement>(OPENER) ?? openersIn(focused.closest(ROW))[0];
}

/** The rows to move through. Details beside a list can have a list of their own. */
function openersAround(opener: HTMLElement | undefined): HTMLElement[] {
  const own = openersIn(opener?.closest('.split-details') ?? document.querySelector('main .split-list'));
  return own.length > 0 && (!opener || own.includes(opener)) ? own : openersIn(document.querySelector('main'));
}

/** Elsewhere the arrow keys scroll the page, move the map, or change a field. */
function takesArrows(focused: Element, step: number): boolean {
  if (focused.matches('main input[type="search"]:not([role="combobox"])')) return step > 0;
  if (focused.matches('input:not([type="checkbox"]), select, textarea')) return false;
  if (focused.closest('main') && focusedOpener(focused)) return true;
  return focused.matches('body, .content, nav a') && !!document.querySelector('main :is(.split-list, table.trips)');
}

function focusRow(opener: HTMLElement): void {
  opener.focus({ preventScroll: true });
  (opener.closest(ROW) ?? opener).scrollIntoView({ block: 'nearest' });
}

// The whole row shows the focus, also after Tab. A selector for this would need `:has()`.
addEventListener('focusin', ({ target }) => {
  if (!(target instanceof Element && target.matches(OPENER) && target.matches(':focus-visible'))) return;
  const row = target.closest(ROW) ?? target;
  row.setAttribute('data-keyed', '');
  target.addEventListener('blur', () => row.removeAttribute('data-keyed'), { once: true });
});

/** Returns whether the key has moved the focus. `withLetters` is false while the operator types, or has switched the shortcuts off. */
export function moveInList(key: string, focused: Element, withLetters: boolean): boolean {
  const arrow = ARROWS[key];
  const step = arrow && takesArrows(focused, arrow) ? arrow : withLetters ? LETTERS[key] : undefined;
  if (!step) return false;
  const from = focusedOpener(focused);
  const openers = openersAround(from);
  const at = openers.findIndex((opener) => (from ? opener === from : opener.closest('[aria-current="true"]')));
  const next = at < 0 ? openers[0] : openers[at + step];
  if (next) focusRow(next);
  return !!next;
}
