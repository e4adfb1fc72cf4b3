/**
 * A field for an address, with a list of matching places. Follows the ARIA pattern of a combobox: the arrow keys move in the
 * list, and Enter chooses.
 */
import type { RefObject } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { ApiError } from '../../../shared/src/gateway/api';
import type { City } from '../live/feed';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import { findPlaces, hintOf, type Option, type Place } from './places';
import './place-field.css';

/** The search begins when the person has not typed for this time. */
const PAUSE_MS = 150;
const RETRY_MS = 1500;
/** No place is active, so Enter and Tab choose nothing. */
const NONE = -1;

interface Props<None> {
  label: string;
  city: City;
  input: RefObject<HTMLInputElement | null>;
  value: Place | NoInfer<None> | undefined;
  choose: (place: Place | NoInfer<None> | undefined) => void;
  /** Shown as long as the field is empty. */
  usual: readonly Place[];
  /** The last option of an empty field, which stands for no place. */
  none?: None;
  near: Place | undefined;
  focused?: () => void;
}

export function PlaceField<None extends Option = never>({ label, city, input, value, choose, usual, none, near, focused }: Props<None>) {
  const id = useId();
  const [text, setText] = useState('');
  const [found, setFound] = useState<readonly Place[]>();
  const [problem, setProblem] = useState<string>();
  const [active, setActive] = useState(0);
  const [isOpen, setOpen] = useState(false);
  const wanted = value ? '' : text.trim();
  /** Whether the person has pressed Enter before the places arrived. */
  const isHurryRef = useRef(false);
  const pickRef = useRef<(place: Place | undefined) => void>(undefined);
  useEffect(() => {
    setFound(undefined);
    setProblem(undefined);
    if (wanted.length < 2) return undefined;
    const stop = new AbortController();
    const search = () => {
      findPlaces(city, wanted, near, stop.signal).then(
        (places) => {
          setFound(places);
          setProblem(undefined);
          setActive(places[0]?.doubt ? NONE : 0);
          // Between several places, the person chooses.
          if (isHurryRef.current && places.length === 1 && !places[0]?.doubt) pickRef.current?.(places[0]);
        },
        (error: ApiError) => {
          if (stop.signal.aborted) return;
          setProblem(problemText(error));
          // The gateway was busy or out of reach.
          if (error.status === 0 || error.status >= 500) timer = setTimeout(search, RETRY_MS);
        },
      );
    };
    let timer = setTimeout(search, PAUSE_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [city, wanted, near]);
  const matchesUsual = (place: Place) => place.name.toLowerCase().includes(wanted.toLowerCase());
  const listed = value ? [] : [...usual.filter(matchesUsual), ...(found ?? []), ...(none && !wanted ? [none] : [])];
  const isListed = isOpen && listed.length > 0;
  const pick = (place: Place | None | undefined) => {
    if (!place) return;
    setText(place.name);
    setOpen(false);
    choose(place);
  };
  useEffect(() => {
    pickRef.current = pick;
  });
  const onKey = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step && listed.length > 0) {
      event.preventDefault();
      setActive(isOpen && active !== NONE ? (active + step + listed.length) % listed.length : 0);
      setOpen(true);
    } else if (event.key === 'Enter' && !value) {
      event.preventDefault();
      if (isListed) pick(listed[active]);
      else isHurryRef.current = true;
    } else if (event.key === 'Tab' && isListed && wanted) {
      pick(listed[active]);
      // The choice has moved the focus to the next field already.
      if (document.activeElement !== event.currentTarget) event.preventDefault();
    } else if (event.key === 'Escape' && isListed) {
      // It closes only the list, and not a dialog around it.
      event.preventDefault();
      event.stopPropagation();
      setOpen(false);
    }
  };
  return (
    <div class="place-field">
      <label for={id}>{label}</label>
      <input
        ref={input}
        id={id}
        role="combobox"
        aria-expanded={isListed}
        aria-controls={`${id}-list`}
        aria-autocomplete="list"
        aria-activedescendant={isListed && active !== NONE ? `${id}-${active}` : undefined}
        aria-describedby={`${id}-hint`}
        value={value?.name ?? text}
        placeholder={t('Address, intersection or place', 'Adresse, Kreuzung oder Ort')}
        autocomplete="off"
        spellcheck={false}
        required
        onFocus={(event) => {
          setOpen(true);
          focused?.();
          event.currentTarget.select();
        }}
        onBlur={() => setOpen(false)}
        onInput={(event) => {
          isHurryRef.current = false;
          setText(event.currentTarget.value);
          setOpen(true);
          setActive(0);
          if (value) choose(undefined);
        }}
        onKeyDown={onKey}
      />
      <div id={`${id}-list`} role="listbox" aria-label={t(`Results for ${label.toLowerCase()}`, `Orte für ${label}`)} class="card" hidden={!isListed}>
        {listed.map((place, at) => (
          // oxlint-disable-next-line jsx-a11y/click-events-have-key-events -- The field has the focus and the keys.
          <div
            key={JSON.stringify(place)}
            id={`${id}-${at}`}
            role="option"
            aria-selected={at === active}
            tabIndex={-1}
            onMouseDown={(event) => event.preventDefault()}
            onClick={() => pick(place)}
          >
            <b>{place.name}</b>
            <small>{hintOf(place)}</small>
            {place.doubt && <small class="doubt">{place.doubt}</small>}
          </div>
        ))}
      </div>
      <small id={`${id}-hint`} class="hint" role="status">
        {value ? (value.doubt ?? hintOf(value)) : (problem ?? (found?.length === 0 && listed.length === 0 ? t(`No results for “${wanted}” in the service area.`, `Keine Treffer für „${wanted}“ im Bediengebiet.`) : ''))}
      </small>
    </div>
  );
}
