/**
 * Names for the ids of riders and drivers, and addresses for coordinates. All that a page shows are loaded together. `name.tsx` shows
 * them with a grey bar meanwhile.
 */
import { effect, signal } from '@preact/signals';
import { ApiError, get } from '../../../../shared/src/gateway/api';
import { placeLabel, type ChosenPlace } from '../../../../shared/src/places/chosen-place';
import { roughly, shortId } from '../../../../shared/src/locale/format';
import { session } from '../../../../shared/src/gateway/session';
import { LOCALE, t } from '../../locale/language';
import type { City } from '../../live/feed';
import { Batched } from './batched';

/** The gateway's limits for one request. */
const PEOPLE_MAX = 100;
const POINTS_MAX = 200;

/** Stands in a text for a name that is loading. */
export const LOADING = '…';

type Point = { lat: number; lon: number };

interface Person {
  name?: string | null | undefined;
  plate?: string | null | undefined;
  phoneEnd?: string | null | undefined;
}

/** A gateway without accounts, or a city without addresses, has no names. Asking again would not help. */
function noneIfMissing(error: unknown): undefined {
  if (error instanceof ApiError && error.status === 404) return undefined;
  throw error;
}

/** The keys are `riders/ID` and `drivers/ID`. */
const people = new Batched<Person>(PEOPLE_MAX, async (keys) => {
  const ids = (kind: string) => keys.flatMap((key) => (key.startsWith(kind) ? [key.slice(kind.length)] : [])).join();
  const names = await get('/v1/operator/names', { query: { riders: ids('riders/'), drivers: ids('drivers/') } }).catch(noneIfMissing);
  const found = new Map<string, Person>();
  for (const { id, name, phone_end: phoneEnd } of names?.riders ?? []) found.set(`riders/${id}`, { name, phoneEnd });
  for (const { id, first_name: name, plate } of names?.drivers ?? []) found.set(`drivers/${id}`, { name, plate });
  const erased = { name: t('Deleted account', 'Gelöschtes Konto') };
  for (const id of names?.erased ?? []) found.set(`riders/${id}`, erased).set(`drivers/${id}`, erased);
  return found;
});

/** For each city. The keys are coordinates. */
const addresses = new Map<string, Batched<string | null | undefined>>();

// The next operator in this browser can belong to another fleet.
effect(() => {
  if (session.value === 'none') people.clear();
});

function addressesIn(city: string): Batched<string | null | undefined> {
  const load = async (points: string[]) => {
    const found = await get('/v1/places/names', { query: { city, points: points.join(';') } }).catch(noneIfMissing);
    return new Map(points.map((point, at) => [point, found?.names[at]]));
  };
  const known = addresses.get(city) ?? new Batched(POINTS_MAX, load);
  addresses.set(city, known);
  return known;
}

/** Four digits are about ten metres. */
const coordinates = (at: Point, separator: string) => `${at.lat.toFixed(4)}${separator}${at.lon.toFixed(4)}`;

/** The address of a place in the city, as soon as it is known. */
export function addressOf(city: City, at: Point | null | undefined): string | undefined {
  return (at && addressesIn(city.id).get(coordinates(at, ','))?.value) ?? undefined;
}

/** The address of a place, or its coordinates if it has none. `LOADING` meanwhile. */
export function placeOf(city: City, at: Point | null | undefined): string | undefined {
  if (!at) return undefined;
  const answer = addressesIn(city.id).get(coordinates(at, ','));
  return answer ? (answer.value ?? coordinates(at, ', ')) : LOADING;
}

/** A point of a trip by the words that were chosen for it, and otherwise by its address. */
export function chosenOrAddress(city: City, at: Point | null | undefined, place: ChosenPlace | null | undefined): string | undefined {
  const text = placeLabel(place);
  if (text) return text;
  const address = placeOf(city, at);
  return address && address !== LOADING && place?.entrance ? `${address}, ${place.entrance}` : address;
}

/** Stands in place of the destination of an open order. */
export const OPEN_ORDER = t('No destination', 'Ohne Ziel');

/** Keeps a name in Arabic or Hebrew from changing the order of what follows it. */
function isolated(name: string): string {
  return /[\u0590-\u08ff]/.test(name) ? `\u2068${name}\u2069` : name;
}

/** The first name and the plate of a driver. Nothing while they load. */
export function driverOf(id: string): { name: string; plate: string | undefined } | undefined {
  const answer = people.get(`drivers/${id}`);
  return answer && { name: isolated(answer.value?.name ?? t('Driver', 'Fahrer')), plate: answer.value?.plate ?? undefined };
}

/** `Tom · CAB00022`, and `LOADING` meanwhile. */
export function driverName(id: string): string {
  const driver = driverOf(id);
  return driver ? [driver.name, driver.plate].filter(Boolean).join(' · ') : LOADING;
}

/** What a rider without a name is called. Operators see the end of the number when the rider calls. */
export function unnamedRider(phone: string | null | undefined): string {
  const end = phone?.slice(-4);
  return end ? t(`Rider ···${end}`, `Fahrgast ···${end}`) : t('Rider', 'Fahrgast');
}

/** The name of a rider, and `LOADING` meanwhile. */
export function riderName(id: string): string {
  const answer = people.get(`riders/${id}`);
  if (!answer) return LOADING;
  return answer.value?.name ? isolated(answer.value.name) : unnamedRider(answer.value?.phoneEnd);
}

/** Loads the name of a person again, after an operator has changed it. */
export function nameChanged(kind: 'riders' | 'drivers', id: string): void {
  people.refresh(`${kind}/${id}`);
}

/** Dispatch explains its decisions with complete ids and with seconds. */
const ID = /(driver |the best one, )?([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})/gi;

const SECONDS = /\b(\d+) s\b/g;

/** Dispatch writes English. For other languages, its sentences are translated as soon as the translations are loaded. */
const translate = signal((sentence: string) => sentence);
if (LOCALE !== 'en-GB') void import('../../locale/sentences').then(({ inOwnLanguage }) => (translate.value = inOwnLanguage));

/** A sentence with names of drivers, short ids of trips, and minutes. */
export function readable(sentence: string): string {
  const named = sentence.replace(ID, (_, driver: string | undefined, id: string) => (driver ? driver + driverName(id) : shortId(id)));
  return translate.value(named.replace(SECONDS, (_, seconds: string) => roughly(Number(seconds))));
}
