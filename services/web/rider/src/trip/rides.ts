/** The rider's trips: running ones with their drivers, booked ones, and those that have just ended. A WebSocket keeps them up to date. */
import { batch, computed, signal } from '@preact/signals';
import { remember, remembered } from '../../../shared/src/account/account';
import { get, post, type Schemas } from '../../../shared/src/gateway/api';
import { cities, cityNow, type City } from '../../../shared/src/gateway/cities';
import { Connection } from '../../../shared/src/gateway/connection';
import { isFromOperator } from '../../../shared/src/notifications/operator-message';
import { persistently } from '../../../shared/src/gateway/persistent';
import { noteMessage } from '../../../shared/src/trip/trip-news';

export type Trip = Schemas['TripView'];
export type DriverPosition = Schemas['DriverPositionView'];
type Message = Schemas['MessageView'];

type Incoming =
  | { type: 'trip'; trip: Trip }
  | ({ type: 'driver_position'; trip: string } & DriverPosition)
  | ({ type: 'notification' } & Message)
  | { type: 'error' };

const DAY_MS = 86_400_000;
const OPEN = 'SCHEDULED,REQUESTED,OFFERED,EN_ROUTE,ARRIVED,IN_PROGRESS';
export const isSearching = ({ state }: Trip) => state === 'REQUESTED' || state === 'OFFERED';
export const hasEnded = ({ state }: Trip) => ['COMPLETED', 'CANCELLED', 'EXPIRED'].includes(state);
/** Whether it is less than this many days since a trip has ended. Later, it cannot be rated, for example. */
export const endedWithin = (days: number, { ended_at: at }: Trip) => !at || cityNow() - Date.parse(at) < days * DAY_MS;
const TRIPS = 'trips';
const POSITIONS = 'cars';
const CAR_CHANGED_VIBRATION_MS = [200, 100, 200];

/** Stored trips without `reached_stops` lack other fields too. The gateway sends them again. */
const isComplete = (trip: Partial<Trip>) => trip.reached_stops !== undefined;

/** The trips for which somebody waits or in which they are. They are stored, so that codes and plates are there without a network. */
export const running = signal<readonly Trip[]>(remembered<Trip[]>(TRIPS)?.filter(isComplete) ?? []);
export const booked = signal<readonly Trip[]>([]);
/** The trips that have ended, until the rider has seen them. */
export const ended = signal<readonly Trip[]>([]);
const chosenId = signal<string | undefined>(undefined);
/** The trip on the screen: the one that the rider has chosen, or else their own. */
export const shown = computed(() => {
  const all = [...running.value, ...ended.value];
  return all.find((trip) => trip.id === chosenId.value) ?? running.value.find((trip) => !trip.passenger) ?? all[0];
});
/** The ids of trips whose driver cannot come, so that another one is searched. */
export const withLostDriver = signal<readonly string[]>([]);
/** The ids of trips whose driver is much later than announced. */
export const withLateDriver = signal<readonly string[]>([]);
/** The cars, by the ids of their trips. `recordedAt` is on the city's clock. They are stored, because the gateway forgets a silent phone. */
export const positions = signal<Readonly<Record<string, (DriverPosition & { recordedAt: number }) | undefined>>>(remembered(POSITIONS) ?? {});
/** What an operator has written to the rider, until they have read it. */
export const officeMessages = signal<readonly Message[]>([]);

/** The newest known version of each trip. Answers and messages arrive in any order, also after the end of a trip. */
const versions = new Map<string, number>();

export function show(id: string): void {
  chosenId.value = id;
}

/** The rider has seen how a trip has ended. */
export function dismiss(trip: Trip): void {
  ended.value = without(ended.value, trip);
}

const without = (trips: readonly Trip[], { id }: Trip) => trips.filter((trip) => trip.id !== id);

function setPosition(trip: string, position: DriverPosition | undefined): void {
  const others = Object.entries(positions.value).filter(([id]) => running.value.some((one) => one.id === id));
  positions.value = { ...Object.fromEntries(others), [trip]: position && { ...position, recordedAt: cityNow() - position.age_ms } };
  remember(POSITIONS, positions.value);
}

/** Applies a newer version of a trip. */
export function apply(trip: Trip): void {
  if ((versions.get(trip.id) ?? 0) > trip.version) return;
  versions.set(trip.id, trip.version);
  const before = [...running.value, ...booked.value].find((one) => one.id === trip.id);
  batch(() => {
    // The screen stays with its trip when another one changes, and when it ends.
    if (shown.value && !hasEnded(shown.value)) show(shown.value.id);
    booked.value = without(booked.value, trip);
    running.value = without(running.value, trip);
    if (trip.state === 'SCHEDULED') booked.value = [...booked.value, trip].toSorted((a, b) => Date.parse(a.pickup_at!) - Date.parse(b.pickup_at!));
    else if (!hasEnded(trip)) goOn(trip, before);
    else if (before) end(trip, before);
  });
  remember(TRIPS, running.value);
}

function goOn(trip: Trip, before: Trip | undefined): void {
  const isOtherDriver = before?.driver !== trip.driver;
  const sent = trip.driver_position ?? undefined;
  const isNewer = !!sent && cityNow() - sent.age_ms > (positions.value[trip.id]?.recordedAt ?? 0);
  if (isOtherDriver || isNewer) setPosition(trip.id, sent);
  if (before && isOtherDriver) withLateDriver.value = withLateDriver.value.filter((id) => id !== trip.id);
  if (before && isOtherDriver && trip.car_changed) navigator.vibrate?.(CAR_CHANGED_VIBRATION_MS);
  const isLost = isSearching(trip) && (!!before?.driver || withLostDriver.value.includes(trip.id));
  withLostDriver.value = [...withLostDriver.value.filter((id) => id !== trip.id), ...(isLost ? [trip.id] : [])];
  // A trip that begins is more important than one that has ended, and the rider's own is more important than others.
  const hasBegun = !before || before.state === 'SCHEDULED';
  const current = running.value.find((one) => one.id === chosenId.value);
  if (hasBegun && (!current || (current.passenger && !trip.passenger))) show(trip.id);
  running.value = [...running.value, trip];
}

function end(trip: Trip, before: Trip): void {
  setPosition(trip.id, undefined);
  // The rider knows it if they have cancelled the trip themselves, unless it costs something.
  const isOwnWish = trip.cancellation?.by === 'RIDER' && !trip.cancellation.fee?.amount_minor;
  if (isOwnWish) return;
  // Of a series that is cancelled, the rider sees one ride and not a hundred.
  const others = ended.value.filter((one) => before.state !== 'SCHEDULED' || !trip.series || one.series !== trip.series);
  // The profile of the driver is only there until the end of the ride.
  ended.value = [...others, { ...trip, driver_profile: before.driver_profile }];
}

/** All open trips. A series can have more than a page of them, and the next rides can be on the last one. */
async function openTrips(): Promise<Trip[]> {
  const found: Trip[] = [];
  let next: string | undefined;
  do {
    // Each page needs the token of the one before.
    // oxlint-disable-next-line no-await-in-loop
    const page = await get('/v1/trips', { query: { state: OPEN, page_token: next } });
    found.push(...page.trips);
    next = page.next_page_token ?? undefined;
  } while (next);
  return found;
}

/** Finds out what has changed while there was no connection. */
async function refresh(): Promise<void> {
  const trips = await openTrips();
  const open = new Set(trips.map((trip) => trip.id));
  const missed = [...running.value, ...booked.value].filter((trip) => !open.has(trip.id));
  trips.forEach(apply);
  await Promise.all(missed.map(async (trip) => apply(await get('/v1/trips/{id}', { id: trip.id }))));
}

let unread = 0;

/** A phone with the app open needs no push notification. One whose screen is off does. */
function acknowledge(): void {
  if (document.hidden || unread === 0) return;
  connection.send({ type: 'acknowledge', seq: unread });
  unread = 0;
}

/** Asks for messages after those that the rider has seen on any device. */
async function listen(): Promise<void> {
  const { acknowledged_seq: since } = await persistently(() => get('/v1/messages', { query: { since: String(Number.MAX_SAFE_INTEGER) } }));
  connection.send({ type: 'listen', since });
}

export function receive(message: Incoming): void {
  if (message.type === 'trip') apply(message.trip);
  else if (message.type === 'driver_position') setPosition(message.trip, message);
  else if (message.type === 'notification') {
    unread = message.seq;
    noteMessage(message);
    if (message.kind === 'DRIVER_LATE' && message.trip) withLateDriver.value = [...withLateDriver.value, message.trip];
    // A message that nobody has seen comes again after a new connection.
    const isKnown = officeMessages.value.some((one) => one.seq === message.seq);
    if (isFromOperator(message) && !isKnown) officeMessages.value = [...officeMessages.value, message];
    acknowledge();
  }
}

export const connection = new Connection<Incoming>('/v1/rider/ws', receive, () => {
  // Without an answer, the app would go on showing a trip that has ended.
  persistently(refresh).catch(() => undefined);
  // A gateway without the notification service has no messages.
  listen().catch(() => undefined);
});

/** Follows the trips until the returned function is called. */
export function follow(): () => void {
  document.addEventListener('visibilitychange', acknowledge);
  const stop = connection.start();
  return () => {
    document.removeEventListener('visibilitychange', acknowledge);
    stop();
    running.value = [];
    ended.value = [];
    positions.value = {};
    booked.value = [];
  };
}

export async function cancel(trip: Trip, reason: 'CHANGED_MIND' | 'WAITED_TOO_LONG'): Promise<void> {
  apply(await post('/v1/trips/{id}/cancel', { reason }, { id: trip.id }));
}

/** The city of a trip. `otherwise` stands for one that the gateway does not serve any more. */
export const cityOf = (trip: Trip, otherwise: City) => cities.value?.find((city) => city.id === trip.city) ?? otherwise;
