/** The bar with the city, the search and the pages: at the side of a wide screen. On a phone, the pages are at the lower edge. */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { open, path, setQuery } from '../../../shared/src/page/address';
import { signOut } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { isDark, switchTheme } from '../../../shared/src/page/theme';
import { alerts } from '../alerts/feed';
import { alertsOfOtherCells } from '../alerts/other-cells';
import { shownNow } from '../parts/data/clock';
import { Find } from './find';
import { fleetTitle } from '../people/fleets/me';
import logo from './hexagon.svg';
import { Icon } from '../parts/icon';
import { t } from '../locale/language';
import { LanguageMenu } from './language-menu';
import { problemText } from '../locale/problems';
import type { City, LiveCity } from '../live/feed';
import { isOpen, PAGES, type Page } from '../pages';
import { say } from '../parts/notice';
import { showShortcuts } from './shortcuts';
import { SkipLink } from './skip-link';
import { QUEUE_TEXTS } from '../today/queue-texts';
import { badgeText, queues, watchQueues } from '../today/queues';
import { needsAttention, waitingTrips } from '../trips/trouble';

/** Whether a phone shows all pages. Its bar has space for the most important ones. */
const isMenuOpen = signal(false);

export function Header({ city, cities }: { city: LiveCity; cities: readonly City[] }) {
  const shown = path.value;
  const section = shown.split('/')[1];
  useEffect(() => {
    isMenuOpen.value = false;
  }, [shown]);
  useEffect(() => watchQueues(city.city.id), [city]);
  return (
    <header class="sidebar">
      <SkipLink />
      <a class="brand" href="/console/" aria-label={t('hexcab, home', 'hexcab, Startseite')}>
        <img src={logo} alt="" width="24" height="24" />
        <span>hexcab</span>
      </a>
      <div class="city">
        {cities.length > 1 ? (
          <select aria-label={t('City', 'Stadt')} value={city.city.id} onChange={(event) => setQuery({ city: event.currentTarget.value })}>
            {cities.map((one) => (
              <option key={one.id} value={one.id}>
                {one.name}
              </option>
            ))}
          </select>
        ) : (
          <strong>{city.city.name}</strong>
        )}
        <Connection city={city} />
        <CityClock city={city} />
        {fleetTitle() && <span class="badge">{fleetTitle()}</span>}
      </div>
      <Find />
      <Pages city={city} section={section} />
    </header>
  );
}

function Pages({ city, section }: { city: LiveCity; section: string | undefined }) {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => event.key === 'Escape' && (isMenuOpen.value = false);
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  const shown = PAGES.filter((page) => page.key && isOpen(page));
  // The page of a trip belongs to the trips.
  const isCurrent = (page: Page) => page.path.split('/')[1] === section;
  const isOther = shown.some((page) => !page.isFrequent && isCurrent(page));
  return (
    <div class="menu" data-open={isMenuOpen.value}>
      <nav aria-label={t('Pages', 'Seiten')}>
        {shown.map((page) => (
          <PageLink key={page.path} page={page} city={city} isCurrent={isCurrent(page)} />
        ))}
        <button class="more-pages" aria-expanded={isMenuOpen.value} data-current={isOther} onClick={() => (isMenuOpen.value = !isMenuOpen.value)}>
          <Icon name={isMenuOpen.value ? 'close' : 'more'} />
          <span>{t('More', 'Mehr')}</span>
          {!isMenuOpen.value && <HiddenBadges pages={shown} city={city} />}
        </button>
      </nav>
      <Tools />
    </div>
  );
}

interface Badge {
  count: number;
  /** 0: when there is time; 1: soon; 2: at once. */
  level: number;
  text: (count: number) => string;
}

/** What waits on the page with this path. */
function badgesOf(page: string, city: LiveCity): Badge[] {
  const pending = queues.value;
  const badge = (count: number | null | undefined, level: number, text: Badge['text']) => (count ? [{ count, level, text }] : []);
  switch (page) {
    case '/map': {
      const now = shownNow(city);
      const waiting = waitingTrips(city);
      return badge(waiting.length, waiting.reduce((level, trip) => Math.max(level, needsAttention(trip, now).level), 0), QUEUE_TEXTS.riders);
    }
    case '/alerts':
      return badge(alerts.value.length + alertsOfOtherCells.value.length, 2, QUEUE_TEXTS.alerts);
    case '/drivers':
      return [...badge(pending?.applications, 0, QUEUE_TEXTS.applications), ...badge(pending?.expiring_papers, 1, QUEUE_TEXTS.papers)];
    case '/objections':
      return badge(pending?.objections, 0, QUEUE_TEXTS.objections);
    case '/payouts':
      return badge(pending?.payouts, 0, QUEUE_TEXTS.payouts);
    default:
      return [];
  }
}

/** The title says what the numbers mean, also to screen readers. */
function PageLink({ page, city, isCurrent }: { page: Page; city: LiveCity; isCurrent: boolean }) {
  const badges = badgesOf(page.path, city);
  const title = badges.map(({ count, text }) => text(count)).join('\n') || undefined;
  return (
    <a class={page.isFrequent ? 'frequent' : undefined} data-group={page.group} href={`/console${page.path}`} aria-current={isCurrent ? 'page' : undefined} title={title}>
      {page.icon && <Icon name={page.icon} />}
      <span>{page.title}</span>
      <Badges badges={badges} />
    </a>
  );
}

function Badges({ badges }: { badges: readonly Pick<Badge, 'count' | 'level'>[] }) {
  if (badges.length === 0) return null;
  return (
    <i class="counts" aria-hidden="true">
      {badges.map(({ count, level }) => (
        <b key={level} class="count" data-level={level}>
          {badgeText(count)}
        </b>
      ))}
    </i>
  );
}

/** The sum for the pages that a phone has in its menu. */
function HiddenBadges({ pages, city }: { pages: readonly Page[]; city: LiveCity }) {
  const badges = pages.filter((page) => !page.isFrequent).flatMap((page) => badgesOf(page.path, city));
  const count = badges.reduce((sum, badge) => sum + badge.count, 0);
  return <Badges badges={count > 0 ? [{ count, level: Math.max(...badges.map((badge) => badge.level)) }] : []} />;
}

function Tools() {
  const theme = isDark.value ? t('Use light theme', 'Helle Farben') : t('Use dark theme', 'Dunkle Farben');
  const button = (name: Parameters<typeof Icon>[0]['name'], text: string, action: () => void, className = 'quiet icon') => (
    <button class={className} onClick={action} aria-label={text} title={text}>
      <Icon name={name} />
    </button>
  );
  return (
    <div class="tools">
      {button('theme', theme, switchTheme)}
      <LanguageMenu />
      {button('keys', t('Keyboard shortcuts', 'Tastenkürzel'), showShortcuts, 'quiet icon keys')}
      {button('account', t('Your account', 'Ihr Konto'), () => open('/console/account'))}
      {button('leave', t('Sign out', 'Abmelden'), () => void signOut().catch((error: Error) => say(problemText(error))))}
    </div>
  );
}

function CityClock({ city }: { city: LiveCity }) {
  const { speed } = city;
  const text = t(`The city's clock runs ${speed.value} times as fast as real time`, `Die Uhr der Stadt läuft ${speed.value}-mal so schnell wie die wirkliche`);
  return (
    <span class="clock">
      <time>{clockTime(shownNow(city), city.city.time_zone, 'weekday')}</time>
      {speed.value !== 1 && <abbr title={text}>{speed.value}×</abbr>}
    </span>
  );
}

/** What the page lacks without a service. */
const MISSING: Record<string, string> = { trip: t('trips', 'Fahrten'), location: t('locations', 'Positionen'), pricing: t('surge', 'Zuschläge') };

function Connection({ city }: { city: LiveCity }) {
  const { connection, unavailable } = city;
  const missing = unavailable.value.map((service) => MISSING[service] ?? service).join(t(' and ', ' und '));
  const [state, text] =
    connection.value === 'connecting'
      ? ['wait', t('Connecting', 'Verbindet')]
      : connection.value === 'lost'
        ? ['bad', t('Connection lost', 'Keine Verbindung')]
        : unavailable.value.length === 3
          ? ['wait', t('Waiting for data', 'Wartet auf Daten')]
          : missing
            ? ['wait', t(`No new ${missing}`, `Keine neuen ${missing}`)]
            : ['good', 'Live'];
  const services = unavailable.value.join(t(' and ', ' und '));
  return (
    <span
      class="connection"
      data-state={state}
      role="status"
      title={missing ? t(`No response from ${services}. The page shows the last known data.`, `Keine Antwort von ${services}. Die Seite zeigt, was vorher bekannt war.`) : undefined}
    >
      {text}
    </span>
  );
}
