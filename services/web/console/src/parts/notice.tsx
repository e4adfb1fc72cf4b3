/** Says what an action has done. Screen readers read it aloud. It stays while it has the focus. */
import { signal } from '@preact/signals';
import { t } from '../locale/language';

const SHOWN_MS = 8_000;

interface NoticeText {
  text: string;
  link?: { href: string; text: string } | undefined;
}

const notice = signal<NoticeText | undefined>(undefined);
let timer = 0;

const keep = () => clearTimeout(timer);

function hideLater(): void {
  keep();
  timer = window.setTimeout(() => (notice.value = undefined), SHOWN_MS);
}

export function say(text: string, link?: NoticeText['link']): void {
  notice.value = { text, link };
  hideLater();
}

export function Notice() {
  const said = notice.value;
  return (
    <div class="notice" role="status">
      {said && (
        <p class="card" onPointerMove={hideLater} onFocusIn={keep} onFocusOut={hideLater}>
          <span>
            {said.text} {said.link && <a href={said.link.href}>{said.link.text}</a>}
          </span>
          <button class="quiet icon" onClick={() => (notice.value = undefined)} aria-label={t('Dismiss', 'Meldung schließen')}>
            ✕
          </button>
        </p>
      )}
    </div>
  );
}
