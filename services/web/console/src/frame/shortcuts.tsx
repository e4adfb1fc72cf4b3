/** Keys that work on every page. `?` shows them. Single letters can be switched off, for people who dictate or whose hands shake. */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { open } from '../../../shared/src/page/address';
import { useModal } from '../../../shared/src/page/modal';
import { t } from '../locale/language';
import { moveInList } from './list-keys';
import type { LiveCity } from '../live/feed';
import { isOpen, PAGES } from '../pages';
import { actions } from '../search/commands';
import { dialog, dialogClosed, keyText, SEARCH_KEY } from '../search/dialog';
import { Palette } from '../search/palette';
import './shortcuts.css';

const KEY = 'hexcab.shortcuts';

const isOn = signal(localStorage.getItem(KEY) !== 'off');

export function showShortcuts(): void {
  dialog.value = 'keys';
}

/** The key of the page that is open goes back to its first field, for example for the next caller. */
function startAgain(): void {
  const first = document.querySelector<HTMLInputElement>('main input[data-first]');
  first?.focus();
  first?.select();
}

function isTyping(target: Element): boolean {
  return target instanceof HTMLElement && (target.isContentEditable || target.matches('input:not([type="checkbox"], [type="radio"], [type="range"]), textarea, select'));
}

/** Whether a key counts as a shortcut. Pages with keys of their own ask this, too. */
export function isShortcut({ ctrlKey, metaKey, altKey, target }: KeyboardEvent): boolean {
  return isOn.value && !ctrlKey && !metaKey && !altKey && !(target instanceof Element && isTyping(target)) && !document.querySelector('dialog[open]');
}

/** What a single key does. */
function actionOf(key: string, city: LiveCity): (() => void) | undefined {
  if (key === '/') return () => (dialog.value = 'search');
  const page = PAGES.find((one) => one.key === key && isOpen(one));
  if (!page) return actions(city).find((action) => action.key === key)?.run;
  return location.pathname === `/console${page.path}` ? startAgain : () => open(`/console${page.path}`);
}

/** Returns whether the key has done something. */
function press(event: KeyboardEvent, city: LiveCity): boolean {
  const { key, ctrlKey, metaKey, altKey, shiftKey, target } = event;
  const shown = document.querySelector<HTMLDialogElement>('dialog[open]');
  if ((ctrlKey || metaKey) && !altKey && !shiftKey && key === 'k') {
    // Another dialog keeps what was typed into it.
    if (dialog.value === 'search') shown?.close();
    else if (!shown) dialog.value = 'search';
    return true;
  }
  if (ctrlKey || metaKey || altKey || shown || !(target instanceof Element)) return false;
  const withLetters = isShortcut(event);
  if (!shiftKey && moveInList(key, target, withLetters)) return true;
  const action = withLetters ? actionOf(key, city) : undefined;
  action?.();
  return !!action;
}

export function Shortcuts({ city }: { city: LiveCity }) {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (!event.defaultPrevented && press(event, city)) event.preventDefault();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [city]);
  if (dialog.value === 'search') return <Palette city={city} />;
  return dialog.value === 'keys' ? <List city={city} /> : null;
}

type Row = { title: string; keys: string[] };

const withKey = ({ key, title }: { key?: string | undefined; title: string }): Row[] => (key ? [{ title, keys: [key] }] : []);

function Keys({ title, rows }: { title: string; rows: Row[] }) {
  return (
    <section>
      <h3>{title}</h3>
      <dl>
        {rows.map((row) => (
          <div key={row.title}>
            <dt>{row.title}</dt>
            <dd>
              {row.keys.map((key) => (
                <kbd key={key}>{keyText(key)}</kbd>
              ))}
            </dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

function List({ city }: { city: LiveCity }) {
  const modal = useModal();
  const inLists = [
    { title: t('Next row', 'Nächste Zeile'), keys: ['j', '↓'] },
    { title: t('Previous row', 'Vorige Zeile'), keys: ['k', '↑'] },
    { title: t('Open the row', 'Zeile öffnen'), keys: ['Enter'] },
    { title: t('Close the details', 'Details schließen'), keys: ['Esc'] },
  ];
  return (
    <dialog ref={modal} class="key-list" aria-labelledby="shortcuts" onClose={() => dialogClosed('keys')}>
      <form method="dialog">
        <h2 id="shortcuts">{t('Keyboard shortcuts', 'Tastenkürzel')}</h2>
        <div class="key-columns">
          <Keys title={t('Everywhere', 'Überall')} rows={[{ title: t('Search', 'Suchen'), keys: ['/', SEARCH_KEY] }, ...actions(city).flatMap(withKey)]} />
          <Keys title={t('In lists', 'In Listen')} rows={inLists} />
          <Keys title={t('Pages', 'Seiten')} rows={PAGES.filter(isOpen).flatMap(withKey)} />
        </div>
        <p class="buttons">
          <label class="choice">
            <input
              type="checkbox"
              checked={isOn.value}
              onChange={(event) => {
                isOn.value = event.currentTarget.checked;
                localStorage.setItem(KEY, isOn.value ? 'on' : 'off');
              }}
            />
            {t('Enable single-key shortcuts', 'Einzelne Buchstaben und Zeichen als Kürzel benutzen')}
          </label>
          <button class="main" autofocus>
            {t('Close', 'Schließen')}
          </button>
        </p>
      </form>
    </dialog>
  );
}
