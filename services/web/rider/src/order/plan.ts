/** What the rider is about to order: from where, to where, and when. */
import { effect, signal } from '@preact/signals';
import { open, path, query } from '../../../shared/src/page/address';
import { remember, remembered, STORED } from '../../../shared/src/account/account';
import type { BillingDetails, Payer } from '../../../shared/src/billing/billing';
import { STOPS_MAX } from '../../../shared/src/places/chosen-place';
import type { City, Place } from '../../../shared/src/gateway/cities';
import { isWithin } from '../../../shared/src/gateway/cities';
import { nearestPlace } from '../../../shared/src/places/places';
import { keep, withEarlierNote, type NamedPlace } from '../places/recent';
import { isSavedName, save, type SavedName } from '../places/saved';

export type End = 'from' | 'stop' | 'to';
export type Stop = NamedPlace & { wait_s: number };

export interface Plan {
  from?: NamedPlace | undefined;
  stops?: readonly Stop[] | undefined;
  to?: NamedPlace | undefined;
  /** The rider tells the driver the destination later. */
  isOpen?: boolean | undefined;
  /** Who rides, if it is not the rider. */
  passenger?: { name: string; phone: string | null } | undefined;
  passengers?: number | undefined;
  luggage?: number | undefined;
  /** The rider has asked for another cab while a trip runs. */
  isAnother?: boolean | undefined;
  /** The id of a running trip that gets `to` as its destination. Nothing is ordered then. */
  changes?: string | undefined;
  /** The time of a pickup that is booked ahead, as milliseconds; nothing for a pickup as soon as possible. */
  at?: number | undefined;
  product?: string | undefined;
  /** What the driver should know. */
  note?: string | undefined;
  /** The customer who pays, if the rider does not. */
  business?: { name: string; payer: Payer; details?: BillingDetails } | undefined;
}

const PLAN = `${STORED}plan`;

/** It survives a visit to the page on which the rider adds a card. */
export const plan = signal<Plan>(JSON.parse(sessionStorage.getItem(PLAN) ?? '{}') as Plan);
effect(() => sessionStorage.setItem(PLAN, JSON.stringify(plan.value)));

/** Changes how the ride is ordered, and keeps the rest. */
export function change(wish: Plan): void {
  plan.value = { ...plan.value, ...wish };
}

const CITY = `${STORED}chosen-city`;

/** The city that the rider has chosen in the menu. It is forgotten with the tab, because they may travel on. */
export const chosenCity = signal(sessionStorage.getItem(CITY) ?? undefined);

export function chooseCity(id: string): void {
  sessionStorage.setItem(CITY, id);
  plan.value = {};
  open('/ride/');
  chosenCity.value = id;
}

const NEEDS = 'needs';

/** What the vehicle must offer. A rider usually needs the same next time. */
export const needs = signal<readonly string[]>(remembered<string[]>(NEEDS) ?? []);

export function chooseNeeds(wanted: readonly string[]): void {
  needs.value = wanted;
  remember(NEEDS, wanted);
}

/** With a worse accuracy, the car could come to another block. Without "Precise Location" it is several kilometres. */
const EXACT_M = 150;

/** Where the phone is. A position that is not exact sorts places and centres the map, but is no pickup. */
export const here = signal<(Place & { isExact: boolean }) | undefined>(undefined);

/** The place that the page of the search or of the map asks for. */
export function wantedEnd(): End | SavedName {
  const wanted = query.value.get('for');
  return !plan.value.changes && (wanted === 'from' || wanted === 'stop' || isSavedName(wanted)) ? wanted : 'to';
}

/** Sets a place of the ride or a saved one, and opens the next step. */
export function choose(end: End | SavedName, chosen: NamedPlace): void {
  if (isSavedName(end)) {
    save(end, chosen);
    open('/ride/');
    return;
  }
  const place = withEarlierNote(chosen);
  if (end === 'from') change({ from: place });
  else if (end === 'to') change({ to: place, isOpen: false });
  else {
    const others = (plan.value.stops ?? []).filter((stop) => stop.lat !== place.lat || stop.lon !== place.lon);
    change({ stops: [...others, { ...place, wait_s: 0 }].slice(0, STOPS_MAX) });
  }
  openNextStep(end === 'stop' ? '?way' : '');
}

/** Goes on without a destination. Stops need one. */
export function chooseNoDestination(): void {
  change({ to: undefined, stops: undefined, isOpen: true });
  openNextStep();
}

function openNextStep(parameters = ''): void {
  const { from, to, isOpen, changes } = plan.value;
  if (changes) open('/ride/destination');
  else if (from && (to || isOpen)) open(`/ride/order${parameters}`);
  else open(`/ride/search?for=${from ? 'to' : 'from'}`);
}

/** Offers the places of an order again next time, the destination first. */
export function keepPlaces({ from, stops = [], to }: Plan): void {
  // Where the phone was is not worth a line, unless the rider has written something about it.
  if (from?.chosen) keep(from);
  for (const place of [...stops, to]) if (place) keep(place);
}

/** A place with the nearest address as its name. */
export async function named(city: City, place: Place, otherwise: string): Promise<NamedPlace> {
  const found = await nearestPlace(city, place);
  const { lat, lon } = place;
  return { lat, lon, name: found?.name ?? otherwise, area: found?.area ?? undefined, isNearest: !!found };
}

const LOCATE = { enableHighAccuracy: true, timeout: 15_000, maximumAge: 30_000 };

/** Asks the phone where it is. The browser asks the person for permission the first time. */
export function locate(): Promise<typeof here.value> {
  return new Promise((done) => {
    if (!('geolocation' in navigator)) return done(undefined);
    navigator.geolocation.getCurrentPosition(
      ({ coords }) => {
        here.value = { lat: coords.latitude, lon: coords.longitude, isExact: coords.accuracy <= EXACT_M };
        done(here.value);
      },
      () => done(undefined),
      LOCATE,
    );
  });
}

/** The first position of a phone is often rough, so it is asked again until it has an exact one. */
export async function exactlyHere(): Promise<typeof here.value> {
  return here.value?.isExact ? here.value : ((await locate()) ?? here.value);
}

/** Uses the phone's position as the pickup, if it is exact and in the city, and the rider has not chosen another one. */
export async function startHere(city: City, name: string): Promise<void> {
  const place = await exactlyHere();
  if (!place?.isExact || !isWithin(city, place) || plan.value.from) return;
  const from = withEarlierNote(await named(city, place, name));
  if (plan.value.from || plan.value.changes) return;
  plan.value = { ...plan.value, from };
  // The rider has chosen the destination in the meantime.
  if ((plan.value.to || plan.value.isOpen) && path.value === '/search') open('/ride/order');
}

/** Only people who have allowed it before are located without a click. */
export async function mayLocate(): Promise<boolean> {
  const permission = await navigator.permissions?.query({ name: 'geolocation' }).catch(() => undefined);
  return permission?.state === 'granted';
}
