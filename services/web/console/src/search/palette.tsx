/** The search: one field for riders, drivers, plates, trips, addresses, pages and actions. The focus stays in the field, which is a combobox. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { FoundPlace } from '../../../shared/src/places/places';
import { Icon } from '../parts/icon';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { Named } from '../parts/name';
import { LOADING } from '../parts/data/names';
import { firstChoice, type Choice, type Group } from './choice';
import { dialogClosed } from './dialog';
import { placeActions } from './lines';
import { Marked } from './marked';
import { remember } from './recent';
import { useResults } from './results';
import { TEXT_MAX } from './text';
import './palette.css';

const STEPS: Record<string, number> = { ArrowDown: 1, ArrowUp: -1 };
const CHOICE_ID = 'search-choice-';

export function Palette({ city }: { city: LiveCity }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const field = useRef<HTMLInputElement>(null);
  const [text, setText] = useState('');
  /** The address whose actions are shown in place of the results. */
  const [place, setPlace] = useState<FoundPlace>();
  /** The key of the line that the operator has moved to. */
  const [moved, setMoved] = useState<string>();
  /** Whether Enter was pressed before the answers were there. */
  const isEnteredRef = useRef(false);
  const results = useResults(text, city);
  const groups: Group[] = place ? [{ title: place.name, choices: placeActions(place) }] : results.groups;
  const choices = groups.flatMap((group) => group.choices);
  const marked = choices.find(({ key }) => key === moved);
  const active = marked ?? choices[0];
  const activeId = active && CHOICE_ID + choices.indexOf(active);
  const isBusy = groups.some((group) => group.isBusy);

  const close = () => {
    // Closing gives the focus back, before the next page or dialog takes it.
    dialog.current?.close();
    dialogClosed('search');
  };
  const show = (next: FoundPlace | undefined) => {
    isEnteredRef.current = false;
    setPlace(next);
    setMoved(undefined);
  };
  const choose = ({ does, recent }: Choice) => {
    if (recent) remember(recent);
    if (typeof does !== 'function') return show(does.place);
    close();
    return does();
  };
  const back = () => {
    if (!place) return close();
    show(undefined);
    return field.current?.focus();
  };
  const enter = () => {
    const choice = marked ?? firstChoice(groups);
    isEnteredRef.current = choice === 'wait';
    if (choice && choice !== 'wait') choose(choice);
  };
  const closeIfOwn = (event: Event) => event.target === dialog.current && close();
  const retry = () => {
    results.retry();
    field.current?.focus();
  };
  const onKey = (event: KeyboardEvent) => {
    // These keys also choose characters in Chinese and Japanese.
    if (event.isComposing) return;
    const step = STEPS[event.key];
    if (step) {
      isEnteredRef.current = false;
      if (active) setMoved(choices.at((choices.indexOf(active) + step) % choices.length)?.key);
    } else if (event.key === 'Enter') enter();
    else if (event.key === 'Escape') back();
    else return;
    event.preventDefault();
  };

  // Without a pause, because the next key is already on its way and would open a page.
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(() => {
    if (isEnteredRef.current) enter();
  });
  useLayoutEffect(() => {
    if (activeId) document.getElementById(activeId)?.scrollIntoView({ block: 'nearest' });
  }, [activeId, text]);

  return (
    // A click beside the dialog closes it, as Escape does.
    // oxlint-disable-next-line jsx-a11y/click-events-have-key-events, jsx-a11y/no-noninteractive-element-interactions
    <dialog ref={dialog} class="palette" aria-label={t('Search', 'Suche')} onClose={closeIfOwn} onClick={closeIfOwn}>
      <div class="palette-field" data-busy={isBusy}>
        <Icon name="search" />
        <input
          ref={field}
          role="combobox"
          aria-label={t('Search for people, plates, trips, addresses and actions', 'Personen, Kennzeichen, Fahrten, Adressen und Aktionen suchen')}
          aria-autocomplete="list"
          aria-controls="search-choices"
          aria-expanded={choices.length > 0}
          aria-activedescendant={activeId}
          placeholder={t('Name, phone, plate, address…', 'Name, Telefon, Kennzeichen, Adresse…')}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          enterKeyHint="go"
          maxLength={TEXT_MAX}
          value={text}
          onKeyDown={onKey}
          onInput={(event) => {
            setText(event.currentTarget.value);
            show(undefined);
          }}
        />
        <button class="quiet" onClick={back}>
          {place ? t('Back', 'Zurück') : t('Close', 'Schließen')}
        </button>
      </div>
      {!place && results.problems.length > 0 && (
        <p role="alert">
          <span>{results.problems.join(' ')}</span>
          <button onClick={retry}>{t('Try again', 'Noch einmal versuchen')}</button>
        </p>
      )}
      {/* A press on a line leaves the focus in the field. */}
      <div id="search-choices" role="listbox" tabIndex={-1} aria-label={t('Results', 'Ergebnisse')} hidden={choices.length === 0} onMouseDown={(event) => event.preventDefault()}>
        {groups
          .filter((group) => group.choices.length > 0)
          .map(({ title, choices: lines }) => (
            <div key={title} role="group" aria-label={title}>
              <div class="palette-group" aria-hidden="true">
                {title}
              </div>
              {lines.map((choice) => (
                <Line key={choice.key} id={CHOICE_ID + choices.indexOf(choice)} choice={choice} text={place ? '' : text} isActive={choice === active} point={() => setMoved(choice.key)} choose={() => choose(choice)} />
              ))}
            </div>
          ))}
      </div>
      {choices.length === 0 && <NothingFound isBusy={isBusy} />}
      <p class="unseen" role="status">
        {text && !isBusy && (choices.length > 0 ? t(`Results: ${choices.length}`, `Ergebnisse: ${choices.length}`) : t('No results', 'Keine Treffer'))}
      </p>
      <p class="palette-keys" aria-hidden="true">
        <span><kbd>↑</kbd><kbd>↓</kbd>{t('Navigate', 'Auswählen')}</span>
        <span><kbd>↵</kbd>{t('Open', 'Öffnen')}</span>
        <span><kbd>Esc</kbd>{place ? t('Back', 'Zurück') : t('Close', 'Schließen')}</span>
      </p>
    </dialog>
  );
}

interface LineProps {
  id: string;
  choice: Choice;
  text: string;
  isActive: boolean;
  point: () => void;
  choose: () => void;
}

function Line({ id, choice: { icon, title, detail, aside, recent, does }, text, isActive, point, choose }: LineProps) {
  // Browsers also report a move when the list scrolls or changes under a mouse that lies still.
  const onMove = (event: MouseEvent) => (event.movementX || event.movementY) && point();
  return (
    // The field has the focus, and handles the keys.
    // oxlint-disable-next-line jsx-a11y/click-events-have-key-events, jsx-a11y/interactive-supports-focus
    <div id={id} role="option" aria-selected={isActive} data-lines={recent?.kind === 'trip' ? 2 : 1} onMouseMove={onMove} onClick={choose}>
      <Icon name={icon} />
      <span class="palette-text">
        <span>{title === LOADING ? <Named text={title} /> : <Marked name={title} text={text} />}</span>{' '}
        {detail && (
          <small>
            <Marked name={detail} text={text} />
          </small>
        )}
      </span>
      {aside}
      {typeof does !== 'function' && <Icon name="after" />}
    </div>
  );
}

function NothingFound({ isBusy }: { isBusy: boolean }) {
  return (
    <div class="palette-nothing">
      <strong>{isBusy ? t('Searching…', 'Wird gesucht…') : t('No results', 'Keine Treffer')}</strong>
      <p>{t('Try part of a name or plate, the last four digits of a phone number, a street, or a six-character trip ID.', 'Versuchen Sie einen Teil eines Namens oder Kennzeichens, die letzten vier Ziffern einer Telefonnummer, eine Straße oder die sechs Zeichen einer Fahrt.')}</p>
    </div>
  );
}
