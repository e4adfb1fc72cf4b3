/** The drivers of the fleet, and what an operator wants to know about each: what waits for approval, and which papers expire. */
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { plateKey } from '../../../../shared/src/photos/subject';
import { localText } from '../../../../shared/src/locale/zone';
import type { LiveCity } from '../../live/feed';
import { dateLocale, t } from '../../locale/language';

export type Driver = Schemas['OperatorDriverView'];
export type Document = Driver['documents'][number];

/** The API returns 100 drivers per page. Larger fleets use the API or `hexcab drivers`. */
const PAGES_MAX = 100;
/** Papers that expire within this time need attention. */
const SOON_DAYS = 30;
const DAY_MS = 24 * 60 * 60_000;

/** The present day in the city, such as `2026-12-22`. Papers expire at its end. */
export function dayIn(city: LiveCity): string {
  return localText(city.now(), city.city.time_zone).slice(0, 10);
}

export interface Fleet {
  drivers: Driver[];
  isComplete: boolean;
}

export async function loadFleet(stop: AbortSignal): Promise<Fleet> {
  const drivers: Driver[] = [];
  let next: string | undefined;
  for (let page = 0; page < PAGES_MAX; page++) {
    // Each page needs the token of the one before.
    // oxlint-disable-next-line no-await-in-loop
    const answer = await get('/v1/operator/drivers', { query: { page_token: next }, signal: stop });
    drivers.push(...answer.drivers);
    next = answer.next_page_token ?? undefined;
    if (!next) return { drivers, isComplete: true };
  }
  return { drivers, isComplete: false };
}

export function nameOf(driver: Driver): string {
  const known = [driver.first_name, driver.last_name].filter(Boolean).join(' ');
  const submitted = [driver.new_name?.first_name, driver.new_name?.last_name].filter(Boolean).join(' ');
  return known || submitted || driver.phone;
}

export function looksOf({ make, model, colour }: Driver['vehicles'][number]): string {
  return `${make} ${model}, ${colour}`;
}

/** The photos that the next approval covers. */
export function waitingPhotos(driver: Driver): Driver['photos'] {
  return driver.photos.filter((photo) => photo.state === 'WAITING');
}

/** Whether the driver has submitted something that an operator has not approved yet. */
export function awaitsApproval(driver: Driver): boolean {
  const parts = [...driver.vehicles, ...driver.documents];
  const hasNews = !!driver.new_name || parts.some((part) => !part.approved) || waitingPhotos(driver).length > 0;
  return driver.state === 'APPLIED' || (driver.state === 'APPROVED' && hasNews);
}

/** Applications come first, the oldest at the top, and then changes that wait for approval. The others keep their order. */
export function applicationsFirst(drivers: readonly Driver[]): Driver[] {
  const applied = drivers.filter((driver) => driver.state === 'APPLIED').toSorted((a, b) => Date.parse(a.created_at!) - Date.parse(b.created_at!));
  const others = drivers.filter((driver) => driver.state !== 'APPLIED');
  return [...applied, ...others.filter(awaitsApproval), ...others.filter((driver) => !awaitsApproval(driver))];
}

/** Who waits after this driver in a list. After the last one, it is the first one. */
export function nextWaiting(drivers: readonly Driver[], id: string): Driver | undefined {
  const at = drivers.findIndex((driver) => driver.id === id);
  return [...drivers.slice(at + 1), ...drivers.slice(0, Math.max(at, 0))].find(awaitsApproval);
}

/** The days until a document expires: 0 on its last valid day, and negative afterwards. */
export function daysLeft(document: Document, today: string): number {
  if (!document.expires_on) return Infinity;
  return Math.round((Date.parse(document.expires_on) - Date.parse(today)) / DAY_MS);
}

/** The approved document that expires first, unless the driver has submitted its successor. */
export function nextToExpire(driver: Driver): Document | undefined {
  const isReplaced = (document: Document) => driver.documents.some((other) => !other.approved && other.kind === document.kind);
  const valid = driver.documents.filter((document) => document.expires_on && document.approved && !isReplaced(document));
  return valid.toSorted((a, b) => a.expires_on!.localeCompare(b.expires_on!))[0];
}

/** 0: all is well; 1: expires soon; 2: has expired. */
export function expiryLevel(document: Document, today: string): 0 | 1 | 2 {
  const days = daysLeft(document, today);
  return days < 0 ? 2 : days <= SOON_DAYS ? 1 : 0;
}

/** `30 May 2099`. The date has no time, so it is read and shown in UTC. */
export const inWords = (date: string) => new Date(date).toLocaleDateString(dateLocale(), { timeZone: 'UTC', dateStyle: 'medium' });

export function expiryText(document: Document, today: string): string {
  const days = daysLeft(document, today);
  if (days === Infinity) return t('Does not expire', 'Läuft nicht ab');
  if (days < 0) return t(`Expired on ${inWords(document.expires_on!)}`, `Abgelaufen am ${inWords(document.expires_on!)}`);
  if (days === 0) return t('Expires today', 'Läuft heute ab');
  if (days === 1) return t('Expires tomorrow', 'Läuft morgen ab');
  return days <= SOON_DAYS ? t(`Expires in ${days} days`, `Läuft in ${days} Tagen ab`) : t(`Valid until ${inWords(document.expires_on!)}`, `Gültig bis ${inWords(document.expires_on!)}`);
}

/** The lists of drivers, by the value of `show` in the address. */
export const LISTS = {
  all: { title: t('All', 'Alle'), has: () => true },
  waiting: { title: t('Needs review', 'Zu prüfen'), has: awaitsApproval },
  expiring: { title: t('Expiring documents', 'Ablaufende Dokumente'), has: (driver: Driver, today: string) => expiryLevel(nextToExpire(driver) ?? NO_DOCUMENT, today) > 0 },
  blocked: { title: t('Cannot go online', 'Darf nicht online'), has: (driver: Driver) => driver.state === 'APPROVED' && driver.obstacles.length > 0 },
  suspended: { title: t('Suspended', 'Gesperrt'), has: (driver: Driver) => driver.state === 'SUSPENDED' },
} as const;

export type ListName = keyof typeof LISTS;

const NO_DOCUMENT: Document = { kind: '', number: '', expires_on: null, approved: true };

/** The drivers of a list that match a text, with those first whose papers expire first. */
export function listed(drivers: readonly Driver[], list: ListName, text: string, today: string): Driver[] {
  const wanted = text.toLowerCase().split(/\s+/).filter(Boolean);
  // A national number begins with a zero that the stored one does not have.
  const digits = text.replace(/[\s()./-]/g, '').replace(/^0+/, '');
  const matches = (driver: Driver) => {
    const plates = driver.vehicles.flatMap(({ plate }) => [plate, plateKey(plate)]);
    const known = [nameOf(driver), ...plates, driver.id, driver.fleet].join(' ').toLowerCase();
    return wanted.every((word) => known.includes(word)) || (digits.length > 2 && driver.phone.includes(digits));
  };
  const left = new Map(drivers.map((driver) => [driver.id, daysLeft(nextToExpire(driver) ?? NO_DOCUMENT, today)]));
  const rank = (driver: Driver) => Math.min(left.get(driver.id)!, Number.MAX_SAFE_INTEGER);
  return drivers.filter((driver) => LISTS[list].has(driver, today) && matches(driver)).toSorted((a, b) => rank(a) - rank(b));
}
