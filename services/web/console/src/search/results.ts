/** Everything that the search finds for a text, in groups. Accounts, trips and places have a request each, so one that fails hides no other. */
import { open } from '../../../shared/src/page/address';
import { ApiError, post } from '../../../shared/src/gateway/api';
import { may } from '../people/fleets/me';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { useAccountSearch, type FoundAccount, type FoundAccounts } from './accounts';
import { useBillingGroups } from './billing';
import type { Choice, Group } from './choice';
import { actions, pages, type Command } from './commands';
import { bookingLine, commandLine, driverLine, driverOnMapLine, placeLine, recentLine, riderLine, tripLine } from './lines';
import { recentChoices } from './recent';
import { fit, isPhone, isSearchable, TEXT_MAX, tripIdIn } from './text';
import { useTyped, type Typed } from './typed';
import { riderSearchWish, shownCaller, tripSearchWish } from './wish';

/** Lines in a group. The pages of riders and trips have the others. */
const SHOWN_MAX = 5;
/** How long the search for trips waits for the people whose trips it also finds. */
const ACCOUNTS_WAIT_MS = 900;

export interface Results {
  groups: Group[];
  /** A sentence for each part that does not answer. */
  problems: string[];
  retry: () => void;
}

/** A gateway without accounts, or a city without addresses, has nothing to find. That is no failure. */
const hasFailed = ({ problem }: Typed<unknown>) => !!problem && !(problem instanceof ApiError && problem.status === 404);

/** Trips know their places and passengers. Those of a rider or a driver are found by the ids of the accounts. */
function useTrips(text: string, city: string, accounts: Typed<FoundAccounts>) {
  const id = tripIdIn(text);
  const ids = (found: FoundAccount[] = []) => (accounts.isBusy ? [] : found.slice(0, SHOWN_MAX).map((account) => account.id));
  const body = id ? { text: id } : { text, text_riders: ids(accounts.value?.riders), text_drivers: ids(accounts.value?.drivers) };
  const key = isSearchable(text) ? JSON.stringify([city, body, !id && accounts.isBusy]) : undefined;
  const pauseMs = accounts.isBusy && !id ? ACCOUNTS_WAIT_MS : 0;
  return useTyped(key, (signal) => post('/v1/operator/trip-search', { ...body, city, page_size: SHOWN_MAX + 1 }, { signal }), pauseMs);
}

function usePlaces(text: string, city: string) {
  const canBePlace = isSearchable(text) && /\p{L}/u.test(text) && tripIdIn(text)?.length !== 36;
  return useTyped(canBePlace ? `${city} ${text}` : undefined, (signal) => post('/v1/places/search', { city, query: text, limit: SHOWN_MAX }, { signal }));
}

/** The commands that fit at least so well, and not better than `most`, the best first. */
function fitting(commands: readonly Command[], text: string, least: number, most: number): Choice[] {
  const rated = commands.map((command) => ({ command, rating: fit(text, command.title, command.words) }));
  return rated
    .filter(({ rating }) => rating >= least && rating <= most)
    .toSorted((a, b) => b.rating - a.rating)
    .slice(0, SHOWN_MAX)
    .map(({ command }) => commandLine(command));
}

/** A booking for the rider whose details are open. */
function bookingOnPage(): Choice[] {
  const caller = shownCaller.value;
  return caller && may('trips:write') ? [bookingLine(caller.phone, caller.name)] : [];
}

/** Before anything is typed. */
function suggestions(city: LiveCity): Group[] {
  const commands = [...actions(city), ...pages()];
  const recent = recentChoices().flatMap((choice) => recentLine(choice, commands, city) ?? []);
  const isNew = ({ key }: Choice) => !recent.some((other) => other.key === key);
  const onPage = bookingOnPage();
  const suggested = commands.filter(({ id, isSuggested }) => isSuggested && !(onPage.length > 0 && id === 'book')).map(commandLine);
  return [
    { title: t('On this page', 'Auf dieser Seite'), choices: onPage },
    { title: t('Recent', 'Zuletzt'), choices: recent },
    { title: t('Actions', 'Aktionen'), choices: suggested.filter(isNew) },
    { title: t('Pages', 'Seiten'), choices: pages().filter(({ key }) => key).map(commandLine).filter(isNew) },
  ];
}

/** The first lines, and one that opens a page with all if there are more. */
function firstOf(lines: Choice[], title: string, showAll: () => void): Choice[] {
  return lines.length > SHOWN_MAX ? [...lines.slice(0, SHOWN_MAX), { key: title, icon: 'search', title, does: showAll }] : lines;
}

function showRiders(text: string): void {
  riderSearchWish.value = text;
  open('/console/riders');
}

function showTrips(text: string): void {
  tripSearchWish.value = text;
  open('/console/trips?show=ended&period=all');
}

function peopleGroups(text: string, city: LiveCity, { value, isBusy }: Typed<FoundAccounts>): Group[] {
  const riders = value?.riders ?? [];
  const drivers = value?.drivers ?? [];
  const groups = [
    { title: t('Riders', 'Fahrgäste'), isBusy, choices: firstOf(riders.map(riderLine), t('Show more riders', 'Mehr Fahrgäste zeigen'), () => showRiders(text)) },
    { title: t('Drivers', 'Fahrer'), isBusy, choices: drivers.slice(0, 2 * SHOWN_MAX).map(driverLine) },
  ];
  const [driver] = drivers;
  if (drivers.length === 1 && city.vehicles.placeOf(driver!.id, city.frame())) groups[1]!.choices.push(driverOnMapLine(driver!));
  return driver?.found_by === 'PLATE' && riders[0]?.found_by !== 'PHONE' ? groups.toReversed() : groups;
}

/** A booking for the only rider who was found, or else for a typed number. */
function bookings(text: string, found: FoundAccounts | undefined): Choice[] {
  if (!may('trips:write')) return [];
  const riders = found?.riders.filter((rider) => rider.found_by !== 'EARLIER_PHONE') ?? [];
  const only = riders.length === 1 ? riders[0] : undefined;
  if (only?.phone) return [bookingLine(only.phone, only.name)];
  return isPhone(text) ? [bookingLine(text, undefined)] : [];
}

export function useResults(typed: string, city: LiveCity): Results {
  const text = typed.trim().slice(0, TEXT_MAX);
  const accounts = useAccountSearch(text, city.city.id);
  const trips = useTrips(text, city.city.id, accounts);
  const places = usePlaces(text, city.city.id);
  const billing = useBillingGroups(text, city.city.id);
  const parts = [
    { part: accounts, problem: t('Riders and drivers cannot be searched right now.', 'Fahrgäste und Fahrer können gerade nicht gesucht werden.') },
    { part: trips, problem: t('Trips cannot be searched right now.', 'Fahrten können gerade nicht gesucht werden.') },
    { part: places, problem: t('Addresses cannot be searched right now.', 'Adressen können gerade nicht gesucht werden.') },
  ];
  const failed = parts.filter(({ part }) => hasFailed(part));
  const retry = () => failed.forEach(({ part }) => part.retry());
  if (!text) return { groups: suggestions(city), problems: [], retry };

  const tripLines = (trips.value?.trips ?? []).map((trip) => tripLine(trip, city));
  const tripGroup = { title: t('Trips', 'Fahrten'), isBusy: trips.isBusy, choices: firstOf(tripLines, t('Show more trips', 'Mehr Fahrten zeigen'), () => showTrips(text)) };
  const people = [...peopleGroups(text, city, accounts), ...billing];
  const onPage = bookingOnPage().filter(({ title }) => fit(text, title) > 0);
  const commands = [
    { title: t('Pages', 'Seiten'), choices: fitting(pages(), text, 2, 3) },
    { title: t('Actions', 'Aktionen'), choices: [...onPage, ...fitting(actions(city), text, 2, 3)] },
  ];
  const related = { title: t('Suggestions', 'Vorschläge'), choices: [...(onPage.length > 0 ? [] : bookings(text, accounts.value)), ...fitting([...pages(), ...actions(city)], text, 1, 1)] };
  // The search for places also returns similar names, such as Park for dark. They help only if the text names nothing else.
  const namesOther = [...commands, ...people, related, ...(tripIdIn(text) ? [tripGroup] : [])].some(({ choices }) => choices.length > 0);
  const found = places.value?.places ?? [];
  const placeLines = found.filter(({ name }) => !namesOther || fit(text, name) > 0).map((place) => placeLine(place, city));
  const placeGroup = { title: t('Addresses', 'Adressen'), isBusy: places.isBusy, choices: placeLines };
  // Somebody who types the name of a place means that place, not the many trips that have gone there.
  const isPlace = people.every(({ choices }) => choices.length === 0);
  const rest = isPlace ? [placeGroup, tripGroup] : [tripGroup, placeGroup];
  const groups = tripIdIn(text) ? [tripGroup, ...commands, ...people, related, placeGroup] : [...(onPage.length > 0 ? commands.toReversed() : commands), ...people, related, ...rest];
  return { groups, problems: failed.map(({ problem }) => problem), retry };
}
