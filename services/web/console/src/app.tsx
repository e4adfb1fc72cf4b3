/** The frame of the console: who is signed in, the city, and the page. */
import { effect, signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { path, query } from '../../shared/src/page/address';
import { ApiError, get } from '../../shared/src/gateway/api';
import { enter, firstCity } from '../../shared/src/gateway/cell';
import { session, sessionEnded } from '../../shared/src/gateway/session';
import { showStaleNotice } from '../../shared/src/gateway/stale-notice';
import { isStranger } from '../../shared/src/gateway/visit';
import { t } from './locale/language';
import { problemText } from './locale/problems';
import { AlertBanner } from './alerts/banner';
import { ServerProblems } from './alerts/server-problems';
import { followOtherCells } from './alerts/other-cells';
import { useCityUnit } from './frame/city-unit';
import { Header } from './frame/header';
import { loadAll } from './parts/lazy';
import { LiveCity, type City } from './live/feed';
import { findPage } from './pages';
import { Notice } from './parts/notice';
import { SetUp } from './sign-in/set-up';
import { Shortcuts } from './frame/shortcuts';
import { SignIn } from './sign-in/sign-in';
import './frame/stale.css';

const cities = signal<City[] | undefined>(undefined);
const live = signal<LiveCity | undefined>(undefined);
const problem = signal<ApiError | undefined>(undefined);

/** The pause before the cities are asked for again. */
const RETRY_MS = 5_000;

showStaleNotice(() => t('No connection. This page may be out of date.', 'Keine Verbindung. Die Anzeige kann veraltet sein.'));

async function loadCities(): Promise<void> {
  if (cities.peek() || session.peek() === 'none') return;
  if (session.peek() === 'unknown' && (await isStranger())) return sessionEnded();
  try {
    const answer = await get('/v1/operator/cities');
    problem.value = undefined;
    cities.value ??= answer.cities;
    session.value = 'open';
  } catch (error) {
    if (!(error instanceof ApiError) || error.status === 401) return;
    problem.value = error;
    if (error.isOpen) setTimeout(() => void loadCities(), RETRY_MS);
  }
}

/** Loads the cities at the start, and when somebody has signed in. */
effect(() => {
  if (session.value === 'none') cities.value = undefined;
  else void loadCities();
});

/** Watches the city in the address, on every page, so that its numbers are always current. */
effect(() => {
  const all = cities.value;
  const wanted = query.value.get('city') ?? live.peek()?.city.id;
  const city = enter(all?.find((one) => one.id === wanted) ?? firstCity(all));
  if (city === live.peek()?.city) return;
  live.value = city && new LiveCity(city);
});
effect(() => live.value?.watch());
effect(() => followOtherCells(cities.value ?? []));
/** The other pages are loaded when the first one has been shown for this time. */
const LOAD_ALL_MS = 4_000;
effect(() => {
  if (live.value) setTimeout(() => void loadAll(), LOAD_ALL_MS);
});
effect(() => {
  const title = findPage(path.value)?.page.title ?? t('Page not found', 'Seite nicht gefunden');
  document.title = `${title} – hexcab${live.value ? ` ${live.value.city.name}` : ''}`;
});

export function App() {
  if (path.value === '/set-up') return <SetUp />;
  if (session.value === 'none') return <SignIn />;
  const city = live.value;
  if (!city) {
    const none = cities.value?.length === 0 ? t('This gateway shows no city: set web.cities.', 'Dieses Gateway zeigt keine Stadt: Setzen Sie web.cities.') : undefined;
    return (
      <main class="message" aria-busy={!problem.value && !none}>
        <p role={problem.value ? 'alert' : 'status'}>{(problem.value && problemText(problem.value)) ?? none ?? t('Loading the city…', 'Die Stadt wird geladen…')}</p>
        {problem.value && <button onClick={() => location.reload()}>{t('Try again', 'Noch einmal versuchen')}</button>}
      </main>
    );
  }
  return (
    <>
      <Header city={city} cities={cities.value ?? []} />
      <Content city={city} />
      <Notice />
      <ServerProblems zone={city.city.time_zone} />
      <AlertBanner city={city} />
      <Shortcuts city={city} />
    </>
  );
}

/** The page of the address. The focus moves into a page that was opened, so that the keyboard and screen readers continue there. */
function Content({ city }: { city: LiveCity }) {
  useCityUnit(city.city.id);
  const holder = useRef<HTMLDivElement>(null);
  const isFirstRef = useRef(true);
  const found = findPage(path.value);
  const key = `${city.city.id} ${found?.page.path} ${found?.id}`;
  useEffect(() => {
    const isFirst = isFirstRef.current;
    isFirstRef.current = false;
    if (!isFirst && !holder.current?.contains(document.activeElement)) holder.current?.focus();
  }, [key]);
  return (
    <div class="content" ref={holder} tabIndex={-1}>
      {found ? (
        <found.page.view key={key} city={city} id={found.id} />
      ) : (
        <main class="page message">
          <h1>{t('Page not found', 'Seite nicht gefunden')}</h1>
          <a class="button" href="/console/">
            {t('Live map', 'Zur Karte')}
          </a>
        </main>
      )}
    </div>
  );
}
