/**
 * Searches the places of a ride. The fields follow the ARIA pattern of a combobox: the arrow keys move in the list, and Enter
 * chooses.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { open } from '../../../shared/src/page/address';
import { ApiError } from '../../../shared/src/gateway/api';
import { chosenPlace } from '../../../shared/src/places/chosen-place';
import type { City } from '../../../shared/src/gateway/cities';
import { LoadingRows } from '../../../shared/src/page/lazy';
import { detailOf, doubtOf, findPlaces, type FoundPlace } from '../../../shared/src/places/places';
import { problemText } from '../../../shared/src/locale/problems';
import { Icon, type IconName } from '../parts/icon';
import { choose, chooseNoDestination, exactlyHere, here, named, plan, startHere, wantedEnd, type End } from '../order/plan';
import { recent, recentDetail } from './recent';
import { isSaved, isSavedName, saved, SAVED_NAMES, type SavedName } from './saved';
import { t } from '../texts';

/** The search begins when the person has not typed for this time. */
const PAUSE_MS = 150;
/** Without a connection, the app searches again after this time. */
const RETRY_MS = 3_000;
const LETTERS_MIN = 2;
/** No option is active, so Enter chooses nothing. */
const NONE = -1;

interface Option {
  id: string;
  icon: IconName;
  name: string;
  detail?: string | undefined;
  doubt?: string | undefined;
  pick: () => void;
}

const idOf = ({ name, lat, lon }: Pick<FoundPlace, 'name' | 'lat' | 'lon'>) => `${name} ${lat} ${lon}`;

/** What is offered before the rider types: Home, Work, and the places of earlier rides. */
function knownPlaces(end: End | SavedName): Option[] {
  const own = (isSavedName(end) ? [] : SAVED_NAMES).flatMap((name) => {
    const place = saved.value[name];
    return place ? [{ id: name, icon: name, name: t()[name], detail: place.name, pick: () => choose(end, place) }] : [];
  });
  const earlier = recent.value.filter((place) => !isSaved(place));
  return [...own, ...earlier.map((place): Option => ({ id: idOf(place), icon: 'recent', name: place.name, detail: recentDetail(place), pick: () => choose(end, place) }))];
}

export function Search({ city }: { city: City }) {
  const end = wantedEnd();
  /** A stop, a saved place, or the new destination of a running trip, is the only field of the page. */
  const isEnd = end === 'from' || end === 'to';
  const isAlone = !isEnd || !!plan.value.changes;
  const [typed, setTyped] = useState({ from: plan.value.from?.name ?? '', stop: '', home: '', work: '', to: plan.value.to?.name ?? '' });
  const [found, setFound] = useState<readonly FoundPlace[]>();
  const [problem, setProblem] = useState<string>();
  const [active, setActive] = useState(0);
  const input = useRef<HTMLInputElement>(null);
  const isChosen = isEnd && typed[end] === (plan.value[end]?.name ?? '');
  const wanted = isChosen ? '' : typed[end].trim();

  useEffect(() => {
    setActive(0);
    input.current?.focus();
    input.current?.select();
  }, [end]);
  // A rider who opens the search wants to go somewhere, so this is the moment for the question where they are.
  useEffect(() => {
    if (!isAlone) void startHere(city, t().here);
  }, [city, isAlone]);
  const start = plan.value.from?.name;
  useEffect(() => {
    if (start) setTyped((before) => ({ ...before, from: before.from || start }));
  }, [start]);
  useEffect(() => {
    setProblem(undefined);
    if (wanted.length < LETTERS_MIN) {
      setFound(undefined);
      return undefined;
    }
    const stop = new AbortController();
    let timer = 0;
    const search = () => {
      const near = here.value ?? plan.value.from;
      findPlaces(city, wanted, near, stop.signal).then(
        (places) => {
          setProblem(undefined);
          setFound(places);
          setActive(places[0] && doubtOf(places[0]) ? NONE : 0);
        },
        (error: unknown) => {
          if (stop.signal.aborted) return;
          setFound([]);
          setProblem(error instanceof ApiError && error.reason === 'PLACES_MISSING' ? t().noSearch : problemText(error));
          if (error instanceof ApiError && error.status === 0) timer = window.setTimeout(search, RETRY_MS);
        },
      );
    };
    timer = window.setTimeout(search, PAUSE_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [city, wanted]);

  const useHere = async () => {
    const place = await exactlyHere();
    if (place?.isExact) choose(end, await named(city, place, t().here));
    else if (place) open(`/ride/map?for=${end}`);
    else setProblem(t().notLocated);
  };
  const isLoading = wanted.length >= LETTERS_MIN && !found;
  const places: Option[] = found
    ? found.map((place) => ({
        id: idOf(place),
        icon: 'place',
        name: place.name,
        detail: detailOf(place),
        doubt: doubtOf(place),
        pick: () => choose(end, { name: place.name, lat: place.lat, lon: place.lon, area: place.area ?? undefined, chosen: chosenPlace(place) }),
      }))
    : isLoading
      ? []
      : knownPlaces(end);
  const options: Option[] = [
    ...((end === 'from' || isSavedName(end)) && !wanted ? [{ id: 'here', icon: 'here' as const, name: t().here, pick: () => void useHere() }] : []),
    ...places,
    { id: 'map', icon: 'map', name: t().onMap, pick: () => open(`/ride/map?for=${end}`) },
    ...(end === 'to' && !isAlone && !wanted ? [{ id: 'open', icon: 'car' as const, name: t().noDestination, detail: t().tellDriver, pick: chooseNoDestination }] : []),
  ];
  const back = end === 'stop' ? '/ride/order' : '/ride/';
  const onKey = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setActive(active === NONE ? 0 : (active + step + options.length) % options.length);
    } else if (event.key === 'Enter') {
      event.preventDefault();
      // The list can still be that of an earlier text.
      if (!wanted || found) options[active]?.pick();
    } else if (event.key === 'Escape') open(back);
  };
  const field = (name: End | SavedName, label: string) => (
    <label class={`end end-${name}`}>
      <span class="unseen">{label}</span>
      <input
        ref={name === end ? input : null}
        role="combobox"
        aria-expanded={name === end}
        aria-controls="places"
        aria-autocomplete="list"
        {...(name === end && active !== NONE ? { 'aria-activedescendant': `option-${active}` } : {})}
        value={typed[name]}
        placeholder={label}
        autocomplete="off"
        autocorrect="off"
        spellcheck={false}
        enterkeyhint="search"
        onFocus={() => {
          if (name !== end) open(`/ride/search?for=${name}`);
        }}
        onInput={(event) => setTyped({ ...typed, [name]: event.currentTarget.value })}
        onKeyDown={onKey}
      />
    </label>
  );
  return (
    <main class="page search">
      <header>
        <a class="button quiet icon" href={back} aria-label={t().back}>
          <Icon name="back" />
        </a>
        <h1>{{ from: t().whereFrom, stop: t().whereStop, to: t().whereTo, home: t().whereHome, work: t().whereWork }[end]}</h1>
      </header>
      <div class="ends">
        {!isAlone && field('from', t().pickup)}
        {isEnd ? field('to', t().destination) : field(end, end === 'stop' ? t().stop : t().address)}
      </div>
      {problem && <p role="alert">{problem}</p>}
      {here.value?.isExact === false && !isAlone && !plan.value.from && (
        <p class="notice" role="status">
          {t().notExact}
        </p>
      )}
      <p class="unseen" role="status">
        {found && t().found(found.length)}
      </p>
      {found?.length === 0 && !problem && <p class="hint">{t().nothingFound(wanted)}</p>}
      {isLoading && <LoadingRows />}
      <div id="places" role="listbox" aria-label={t().places} class="list options">
        {options.map((option, at) => (
          // oxlint-disable-next-line jsx-a11y/click-events-have-key-events -- The field has the focus and the keys.
          <div
            key={option.id}
            id={`option-${at}`}
            role="option"
            aria-selected={at === active}
            class="row"
            tabIndex={-1}
            onMouseDown={(event) => event.preventDefault()}
            onClick={option.pick}
          >
            <Icon name={option.icon} />
            <span>
              <strong>{option.name}</strong>
              {option.detail && <small>{option.detail}</small>}
              {option.doubt && <small class="doubt">{option.doubt}</small>}
            </span>
          </div>
        ))}
      </div>
    </main>
  );
}
