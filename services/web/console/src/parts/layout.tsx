/** Parts of pages: sections, a list with details beside it, totals, switches, and what stands in place of a list or a name. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { path, query } from '../../../shared/src/page/address';
import type { ApiError } from '../../../shared/src/gateway/api';
import { Icon } from './icon';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import './layout.css';

export function Part({ title, aside, children }: { title: string; aside?: ComponentChildren; children: ComponentChildren }) {
  return (
    <section class="card part" aria-label={title}>
      <div class="part-head">
        <h2>{title}</h2>
        {aside}
      </div>
      {children}
    </section>
  );
}

interface SplitProps {
  /** The name of the details for screen readers, such as "Rider". */
  name: string;
  /** The id of what is chosen. It belongs into the address. */
  chosen: string | null | undefined;
  details: ComponentChildren;
  /** What stands beside the list while nothing is chosen. Without it, the list has the whole width. */
  otherwise?: ComponentChildren;
  close: () => void;
  /** The list. Its chosen row has `aria-current="true"`. */
  children: ComponentChildren;
}

/** A list at the left, and the details of its chosen row at the right. On a narrow screen, the details take the place of the list. */
export function Split({ name, chosen, details, otherwise, close, children }: SplitProps) {
  const panel = useRef<HTMLElement>(null);
  // The keyboard continues in the details, and afterwards at the row that has opened them.
  useEffect(() => {
    if (!chosen) return undefined;
    const list = panel.current?.previousElementSibling;
    const opener = list?.querySelector('[aria-current="true"] .opens, .opens[aria-current="true"]');
    panel.current?.focus({ preventScroll: true });
    // Beside the list, the details are in view already.
    if (list?.clientHeight === 0) panel.current?.scrollIntoView({ block: 'start' });
    return () => {
      if (opener instanceof HTMLElement && document.activeElement === document.body) opener.focus();
    };
  }, [chosen]);
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping = event.target instanceof Element && event.target.closest('input, textarea, select');
      if (chosen && event.key === 'Escape' && !event.defaultPrevented && !isTyping && !document.querySelector('dialog[open]')) close();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [chosen, close]);
  return (
    <div class="split" data-shows={chosen ? 'details' : otherwise ? 'otherwise' : 'list'}>
      <div class="split-list">{children}</div>
      {chosen ? (
        <section key={chosen} class="split-details" aria-label={name} ref={panel} tabIndex={-1}>
          <button class="quiet split-close" onClick={close}>
            <Icon name="close" />
            {t('Close', 'Schließen')}
          </button>
          {details}
        </section>
      ) : (
        otherwise && <div class="split-otherwise">{otherwise}</div>
      )}
    </div>
  );
}

/** The address of this page with a row chosen. The filters stay. */
export function addressWith(name: string, id: string): string {
  const wanted = new URLSearchParams(query.value);
  wanted.set(name, id);
  return `/console${path.value}?${wanted}`;
}

/** A row of sums above a list. A value that is `undefined` is still loading. */
export function Totals({ of }: { of: readonly (readonly [name: string, value: string | number | undefined, note?: string | undefined])[] }) {
  return (
    <dl class="totals card">
      {of.map(([name, value, note]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            {value ?? <Skeleton letters={5} />}
            {note && <small>{note}</small>}
          </dd>
        </div>
      ))}
    </dl>
  );
}

/** A grey bar in place of a name or a street that is loading. */
export function Skeleton({ letters = 12 }: { letters?: number }) {
  return (
    <span class="skeleton" style={{ width: `${letters}ch` }}>
      <span class="unseen">{t('Loading…', 'Wird geladen…')}</span>
    </span>
  );
}

/** Grey lines where something is loading, so that the page does not jump when it arrives. */
export function Loading({ lines = 4 }: { lines?: number }) {
  return (
    <div class="loading" role="status">
      <span class="unseen">{t('Loading…', 'Wird geladen…')}</span>
      {Array.from({ length: lines }, (_, line) => (
        <i key={line} />
      ))}
    </div>
  );
}

/** Shown until something has loaded: that it loads, or why it does not. In a form, its button does not send the form. */
export function Waiting({ problem, reload, lines }: { problem: ApiError | undefined; reload?: () => void; lines?: number }) {
  if (!problem) return <Loading {...(lines && { lines })} />;
  return (
    <p role="alert">
      {problemText(problem)} {reload && <button type="button" onClick={reload}>{t('Try again', 'Noch einmal versuchen')}</button>}
    </p>
  );
}

/** In place of a list that is empty: what would be there, and how it gets there. */
export function Nothing({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="nothing">
      <strong>{title}</strong>
      {children}
    </div>
  );
}

/** A group of buttons that chooses what a list shows. The choice is in the address. An option can have a number. */
export function Switch<K extends string>({ name, options, value, choose }: {
  name: string;
  options: readonly (readonly [key: K, text: string, count?: number | undefined])[];
  value: K;
  choose: (value: K) => void;
}) {
  return (
    <div class="switch" role="group" aria-label={name}>
      {options.map(([key, text, count]) => (
        <button key={key} aria-pressed={key === value} onClick={() => choose(key)}>
          {text}
          {count !== undefined && <small>{count}</small>}
        </button>
      ))}
    </div>
  );
}
