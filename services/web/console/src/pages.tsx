/** The pages of the console. The routes, the navigation, the window's title and the shortcuts all come from this list. */
import type { FunctionComponent } from 'preact';
import { isAdministrator, isOfHouse, may, type Scope } from './people/fleets/me';
import type { IconName } from './parts/icon';
import { t } from './locale/language';
import { lazy } from './parts/lazy';
import type { LiveCity } from './live/feed';
import './live/old-address';
import { LivePage } from './live/page';

export interface PageProps {
  city: LiveCity;
  /** What stands for `:id` in the path; otherwise empty. */
  id: string;
}

export interface Page {
  /** The path after `/console`. */
  path: string;
  title: string;
  /** The key that opens the page. A page with a key is in the navigation. */
  key?: string;
  icon?: IconName;
  /** Whether the bar of a phone has the page. The others are in its menu. */
  isFrequent?: boolean;
  /** Pages for the same kind of work stand together in the navigation: rides, people, money, or the city. */
  group?: 'rides' | 'people' | 'money' | 'city';
  /** Whether the page is closed to partner fleets. */
  isForHouse?: boolean;
  /** What the role of an operator needs for the page. */
  needs?: Scope | 'administrator';
  view: FunctionComponent<PageProps>;
}

/** Pages other than the live map are loaded when they are opened, so that the map appears early. */
export const PAGES: readonly Page[] = [
  { path: '/', title: t('Today', 'Heute'), key: 'h', icon: 'today', group: 'rides', isFrequent: true, view: lazy(async () => (await import('./today/page')).TodayPage) },
  { path: '/map', title: t('Live map', 'Karte'), key: 'm', icon: 'map', group: 'rides', isFrequent: true, view: LivePage },
  { path: '/book', title: t('Book', 'Bestellen'), key: 'b', icon: 'book', group: 'rides', isFrequent: true, needs: 'trips:write', view: lazy(async () => (await import('./book/page')).BookPage) },
  { path: '/trips', title: t('Trips', 'Fahrten'), key: 't', icon: 'trips', group: 'rides', isFrequent: true, view: lazy(async () => (await import('./trips/list/list')).TripsPage) },
  { path: '/alerts', title: t('Alerts', 'Alarme'), key: 'a', icon: 'alerts', group: 'rides', isForHouse: true, view: lazy(async () => (await import('./alerts/page')).AlertsPage) },
  { path: '/drivers', title: t('Drivers', 'Fahrer'), key: 'd', icon: 'drivers', group: 'people', view: lazy(async () => (await import('./people/drivers/list')).DriversPage) },
  { path: '/riders', title: t('Riders', 'Fahrgäste'), key: 'u', icon: 'riders', group: 'people', view: lazy(async () => (await import('./people/riders/page')).RidersPage) },
  { path: '/customers', title: t('Customers', 'Kunden'), key: 'n', icon: 'customers', group: 'people', isForHouse: true, needs: 'payments:read', view: lazy(async () => (await import('./people/customers/list')).CustomersPage) },
  { path: '/fleets', title: t('Fleets', 'Flotten'), key: 'f', icon: 'fleets', group: 'people', view: lazy(async () => (await import('./people/fleets/page')).FleetsPage) },
  { path: '/operators', title: t('Operators', 'Mitarbeiter'), key: 'e', icon: 'account', group: 'people', isForHouse: true, needs: 'administrator', view: lazy(async () => (await import('./people/operators/page')).OperatorsPage) },
  { path: '/tariffs', title: t('Tariffs', 'Tarife'), key: 'i', icon: 'tariffs', group: 'money', isForHouse: true, view: lazy(async () => (await import('./city/tariffs/tariffs-page')).TariffsPage) },
  { path: '/invoices', title: t('Invoices', 'Rechnungen'), key: 'v', icon: 'papers', group: 'money', isForHouse: true, needs: 'payments:read', view: lazy(async () => (await import('./money/invoices/list')).InvoicesPage) },
  { path: '/payouts', title: t('Payouts', 'Auszahlungen'), key: 'p', icon: 'payouts', group: 'money', isForHouse: true, needs: 'payments:read', view: lazy(async () => (await import('./money/payouts/list')).PayoutsPage) },
  { path: '/objections', title: t('Disputes', 'Reklamationen'), key: 'o', icon: 'objections', group: 'money', isForHouse: true, needs: 'payments:read', view: lazy(async () => (await import('./money/objections/page')).ObjectionsPage) },
  { path: '/books', title: t('Bookkeeping', 'Buchhaltung'), key: 'g', icon: 'books', group: 'money', isForHouse: true, needs: 'payments:read', view: lazy(async () => (await import('./money/books/page')).BooksPage) },
  { path: '/replay', title: t('Replay', 'Rückblick'), key: 'r', icon: 'replay', group: 'city', isForHouse: true, view: lazy(async () => (await import('./replay/page')).ReplayPage) },
  { path: '/city', title: t('City', 'Stadt'), key: 'c', icon: 'city', group: 'city', isForHouse: true, view: lazy(async () => (await import('./city/overview')).CityPage) },
  { path: '/trips/:id', title: t('Trip', 'Fahrt'), view: lazy(async () => (await import('./trips/trip')).TripPage) },
  { path: '/drivers/import', title: t('Import drivers', 'Fahrer importieren'), view: lazy(async () => (await import('./people/drivers/import')).ImportPage) },
  { path: '/drivers/:id', title: t('Driver', 'Fahrer'), view: lazy(async () => (await import('./people/drivers/driver')).DriverPage) },
  { path: '/riders/:id', title: t('Rider', 'Fahrgast'), view: lazy(async () => (await import('./people/riders/rider')).RiderPage) },
  { path: '/customers/:id', title: t('Customer', 'Kunde'), view: lazy(async () => (await import('./people/customers/page')).CustomerPage) },
  { path: '/payouts/:id', title: t('Payout', 'Auszahlung'), view: lazy(async () => (await import('./money/payouts/batch')).PayoutPage) },
  { path: '/city/rules', title: t('Rules', 'Regeln'), view: lazy(async () => (await import('./city/rules')).RulesPage) },
  { path: '/city/company', title: t('Company', 'Unternehmen'), isForHouse: true, view: lazy(async () => (await import('./city/company')).CompanyPage) },
  { path: '/city/times', title: t('Driving times', 'Fahrzeiten'), isForHouse: true, view: lazy(async () => (await import('./city/times/page')).TimesPage) },
  { path: '/city/closures', title: t('Road closures', 'Straßensperrungen'), isForHouse: true, view: lazy(async () => (await import('./city/closures/page')).ClosuresPage) },
  { path: '/engineering', title: t('Engineering', 'Technik'), isForHouse: true, view: lazy(async () => (await import('./engineering/page')).EngineeringPage) },
  { path: '/account', title: t('Your account', 'Ihr Konto'), view: lazy(async () => (await import('./sign-in/account')).AccountPage) },
];

/** Whether the operator may use a page. */
export function isOpen({ isForHouse, needs }: Page): boolean {
  if (isForHouse && !isOfHouse()) return false;
  return needs === 'administrator' ? isAdministrator() : !needs || may(needs);
}

/** The page of a path, and the id in it. */
export function findPage(path: string): { page: Page; id: string } | undefined {
  const parts = path.replace(/\/$/, '').split('/');
  for (const page of PAGES) {
    const wanted = page.path.replace(/\/$/, '').split('/');
    const matches = wanted.length === parts.length && wanted.every((part, at) => part === parts[at] || (part === ':id' && parts[at]));
    if (matches) return { page, id: parts[wanted.indexOf(':id')] ?? '' };
  }
  return undefined;
}
