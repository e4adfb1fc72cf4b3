/**
 * The strip above every page that says how old its data is. While it is shown, `<html>` has `data-stale`: `all` without a connection,
 * and `part` if only some requests fail. Styles use that to grey what is old.
 */
import { computed, effect } from '@preact/signals';
import { render } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { connectNow } from './connection';
import { oldParts, reportBack, staleSince } from './freshness';
import { texts } from '../locale/texts';
import './stale.css';

const t = texts(
  {
    name: 'Connection',
    seconds: (s: number) => `No data for ${s} s`,
    minutes: (min: number) => `No data for ${min} min`,
    part: 'Part of this page is out of date.',
    again: 'Try now',
  },
  {
    name: 'Verbindung',
    seconds: (s) => `Seit ${s} s keine Daten`,
    minutes: (min) => `Seit ${min} Min. keine Daten`,
    part: 'Ein Teil dieser Seite ist veraltet.',
    again: 'Jetzt versuchen',
  },
);

const IN_MINUTES_FROM_S = 120;

const since = computed(() => staleSince.value ?? (oldParts.value.size > 0 ? Math.min(...oldParts.value.values()) : undefined));

/** Adds the strip to the document. `lost` says what a lost connection means in this app. While `isBrief`, it says nothing else. */
export function showStaleNotice(lost: () => string, isBrief: () => boolean = () => false): void {
  const root = document.documentElement;
  const holder = Object.assign(document.createElement('div'), { className: 'stale' });
  document.body.prepend(holder);
  // The page moves down by this height, so that the strip covers no button.
  new ResizeObserver(() => root.style.setProperty('--stale-height', `${holder.offsetHeight}px`)).observe(holder);
  effect(() => {
    if (since.value === undefined) delete root.dataset['stale'];
    else root.dataset['stale'] = staleSince.value === undefined ? 'part' : 'all';
  });
  render(<Notice lost={lost} isBrief={isBrief} />, holder);
}

function Notice({ lost, isBrief }: { lost: () => string; isBrief: () => boolean }) {
  const isLost = staleSince.value !== undefined;
  const text = since.value === undefined ? undefined : isLost ? lost() : t().part;
  const hasDetails = !!text && !isBrief();
  // Screen readers announce the sentence once, and not every second of the count.
  return (
    <div role={text ? 'region' : undefined} aria-label={text ? t().name : undefined}>
      <p>
        {hasDetails && since.value !== undefined && <Age since={since.value} />} <span aria-live="assertive">{text}</span>
      </p>
      {hasDetails && (
        <button type="button" onClick={isLost ? connectNow : reportBack}>
          {t().again}
        </button>
      )}
    </div>
  );
}

function Age({ since: from }: { since: number }) {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 500);
    return () => clearInterval(timer);
  }, []);
  const seconds = Math.max(1, Math.floor((now - from) / 1000));
  return <strong>{seconds < IN_MINUTES_FROM_S ? t().seconds(seconds) : t().minutes(Math.floor(seconds / 60))}</strong>;
}
