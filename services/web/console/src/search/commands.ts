/** The actions and pages that the search offers, and the keys of the actions. */
import { open } from '../../../shared/src/page/address';
import { signOut } from '../../../shared/src/gateway/api';
import { chooseLanguage, language, LANGUAGES } from '../../../shared/src/locale/texts';
import { isDark, switchTheme } from '../../../shared/src/page/theme';
import { isAdministrator, isOfHouse, may } from '../people/fleets/me';
import type { IconName } from '../parts/icon';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { isOpen, PAGES } from '../pages';
import { say } from '../parts/notice';
import { problemText } from '../locale/problems';
import { waitingTrips } from '../trips/trouble';
import { dialog } from './dialog';
import { bookingWish, type BookingWish } from './wish';

export interface Command {
  id: string;
  title: string;
  icon: IconName;
  /** Other words that find it. */
  words?: string | undefined;
  /** The key that does the same on every page. */
  key?: string | undefined;
  /** Whether the empty search offers it. */
  isSuggested?: boolean;
  run: () => void;
}

export function book(wish: BookingWish): void {
  bookingWish.value = wish;
  open('/console/book');
}

/** Opens the details of the rider who waits longest, with the reason. */
export function showLongestWait(city: LiveCity): void {
  const [longest] = waitingTrips(city);
  if (longest) open(`/console/map?trip=${longest.id}`);
  else say(t('Nobody is waiting.', 'Niemand wartet.'));
}

const opens = (address: string) => () => open(`/console${address}`);

/** The actions that the operator may use. */
export function actions(city: LiveCity): Command[] {
  const manages = isOfHouse() && isAdministrator();
  const all: (Command | false)[] = [
    may('trips:write') && { id: 'book', icon: 'book', isSuggested: true, title: t('Book a ride for a caller', 'Fahrt für einen Anrufer bestellen'), words: t('new order phone taxi', 'neu Auftrag buchen Telefon Taxi'), run: opens('/book') },
    { id: 'wait', icon: 'riders', key: 'w', isSuggested: true, title: t('Longest wait, and why', 'Wer am längsten wartet, und warum'), words: t('waiting late', 'Wartezeit verspätet'), run: () => showLongestWait(city) },
    isOfHouse() && { id: 'replay', icon: 'replay', key: 'R', isSuggested: true, title: t('Replay the last 10 minutes', 'Die letzten 10 Minuten abspielen'), words: t('back history ten', 'zurück Rückblick zehn'), run: opens('/replay?back=10') },
    manages && { id: 'tariff', icon: 'tariffs', isSuggested: true, title: t('Add a tariff', 'Tarif hinzufügen'), words: t('new night price fare', 'neu Nachttarif Preis'), run: opens('/tariffs?edit=new') },
    { id: 'ended', icon: 'trips', title: t('Show ended trips', 'Beendete Fahrten zeigen'), words: t('completed past refund export', 'vergangene erstatten Export'), run: opens('/trips?show=ended') },
    {
      id: 'theme',
      icon: 'theme',
      title: isDark.value ? t('Light theme', 'Helle Farben') : t('Dark theme', 'Dunkle Farben'),
      words: t('dark light colours colors mode', 'dunkel hell Design Modus'),
      run: switchTheme,
    },
    ...Object.entries(LANGUAGES).map(
      ([code, name]): Command | false => code !== language.value && { id: `language ${code}`, icon: 'objections', title: t(`Language: ${name}`, `Sprache: ${name}`), run: () => chooseLanguage(code) },
    ),
    { id: 'keys', icon: 'keys', key: '?', title: t('Show the keyboard shortcuts', 'Tastenkürzel zeigen'), words: t('keys help', 'Tastatur Hilfe'), run: () => (dialog.value = 'keys') },
    { id: 'leave', icon: 'leave', title: t('Sign out', 'Abmelden'), words: t('log logout', 'ausloggen'), run: () => void signOut().catch((error: Error) => say(problemText(error))) },
  ];
  return all.filter((command) => command !== false);
}

/** What people also call a page, or look for on it. */
const PAGE_WORDS: Record<string, string> = {
  '/': t('home overview revenue dashboard', 'Start Übersicht Umsatz'),
  '/trips': t('rides orders bookings', 'Aufträge Vorbestellungen'),
  '/alerts': t('SOS safety', 'SOS Notruf Sicherheit'),
  '/drivers': t('vehicles cars documents papers applications', 'Fahrzeuge Wagen Dokumente Papiere Bewerbungen'),
  '/drivers/import': 'CSV',
  '/riders': t('passengers callers', 'Passagiere Anrufer'),
  '/customers': t('companies accounts vouchers desks members', 'Firmen Debitoren Gutscheine Empfang Mitglieder'),
  '/invoices': t('bills credit notes reminders open items bank', 'Gutschriften Mahnungen offene Posten Kontoauszug'),
  '/books': t('accounting sales VAT tax shifts DATEV QuickBooks', 'Umsatz Steuer Schichten DATEV Lexware'),
  '/fleets': t('partners', 'Partner'),
  '/operators': t('team colleagues invite roles', 'Team Kollegen einladen Rollen'),
  '/tariffs': t('prices fares fees', 'Preise Gebühren'),
  '/payouts': t('pay bank', 'bezahlen Bank'),
  '/objections': t('complaints objections', 'Beschwerden Einsprüche'),
  '/city': t('services status ledger', 'Dienste Zustand Buchhaltung'),
  '/city/rules': t('settings', 'Einstellungen'),
  '/city/times': t('learning arrival late forecast', 'Lernen Ankunft Verspätung Prognose'),
  '/city/closures': t('road works closure', 'Baustelle Sperrung'),
  '/account': t('passkeys recovery codes', 'Passkeys Wiederherstellungscodes'),
};

/** The pages that the operator may open. A page below another one needs the rights of that one, too. */
export function pages(): Command[] {
  const closed = PAGES.filter((page) => !isOpen(page)).map((page) => page.path);
  if (!isOfHouse() || !may('drivers:write')) closed.push('/drivers/import');
  return PAGES.filter(({ path }) => !path.includes(':') && !closed.some((other) => `${path}/`.startsWith(`${other}/`))).map(({ path, title, icon, key }) => ({
    id: path,
    title,
    icon: icon ?? 'papers',
    key,
    words: PAGE_WORDS[path],
    run: opens(path),
  }));
}
