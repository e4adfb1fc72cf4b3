/** Turns riders, drivers, trips, places and commands into lines of the search. */
import { open } from '../../../shared/src/page/address';
import type { Schemas } from '../../../shared/src/gateway/api';
import { placeTitle } from '../../../shared/src/places/chosen-place';
import { clockTime, shortId } from '../../../shared/src/locale/format';
import { detailOf, doubtOf, type FoundPlace } from '../../../shared/src/places/places';
import { may } from '../people/fleets/me';
import { t, words } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { driverName, OPEN_ORDER, placeOf, riderName, unnamedRider } from '../parts/data/names';
import { StateChip } from '../parts/state-chip';
import type { FoundAccount } from './accounts';
import type { Choice } from './choice';
import { book, type Command } from './commands';
import { keyText } from './dialog';
import type { Recent } from './recent';

const opens = (address: string) => () => open(`/console${address}`);
const joined = (...parts: (string | null | undefined | false)[]) => parts.filter(Boolean).join(' · ');

/** Somebody who has a new number may only tell their old one, which can have another account by now. */
export function earlierNumberNote({ found_by: foundBy }: FoundAccount): string | undefined {
  return foundBy === 'EARLIER_PHONE' ? t('Previously had this number', 'Hatte früher diese Nummer') : undefined;
}

export function riderLine(rider: FoundAccount): Choice {
  const { id, name, phone } = rider;
  return { key: `rider ${id}`, icon: 'riders', title: name ?? unnamedRider(phone), detail: joined(phone, earlierNumberNote(rider)), recent: { kind: 'rider', id }, does: opens(`/riders/${id}`) };
}

export function driverLine(driver: FoundAccount): Choice {
  const { id, name, phone, plate, state } = driver;
  return {
    key: `driver ${id}`,
    icon: 'drivers',
    title: name ?? t('Driver', 'Fahrer'),
    detail: joined(plate, phone, earlierNumberNote(driver)),
    aside: state && state !== 'APPROVED' && <span class="badge">{words(state)}</span>,
    recent: { kind: 'driver', id },
    does: opens(`/drivers/${id}`),
  };
}

export function driverOnMapLine({ id, name }: FoundAccount): Choice {
  const who = name ?? driverName(id);
  return { key: `map ${id}`, icon: 'map', title: t(`Show ${who} on the map`, `${who} auf der Karte zeigen`), recent: { kind: 'driver', id }, does: opens(`/map?driver=${id}`) };
}

/** Books for a phone number. `name` is missing for a caller without an account or a name. */
export function bookingLine(phone: string, name: string | null | undefined): Choice {
  const title = t('Book a ride for this caller', 'Fahrt für diesen Anrufer bestellen');
  return { key: 'book for caller', icon: 'book', title, detail: joined(name, phone), does: () => book({ phone }) };
}

export function tripLine(trip: Schemas['OperatorTripView'], { city }: LiveCity): Choice {
  const { id, rider } = trip;
  const from = placeTitle(trip.pickup_place) ?? placeOf(city, trip.pickup);
  const to = placeTitle(trip.dropoff_place) ?? placeOf(city, trip.dropoff) ?? OPEN_ORDER;
  const at = trip.pickup_at ?? trip.created_at;
  return {
    key: `trip ${id}`,
    icon: 'trips',
    title: `${from} → ${to}`,
    detail: joined(trip.passenger?.name ?? trip.rider_name ?? riderName(rider), at && clockTime(at, city.time_zone, 'day')),
    aside: <StateChip state={trip.state} />,
    recent: { kind: 'trip', id, rider },
    does: opens(`/trips/${id}`),
  };
}

export function placeLine(place: FoundPlace, { city }: LiveCity): Choice {
  const id = `${place.name} ${place.lat},${place.lon}`;
  return { key: `place ${id}`, icon: 'map', title: place.name, detail: joined(doubtOf(place), detailOf(place)), recent: { kind: 'place', id, city: city.id, place }, does: { place } };
}

/** What can be done with an address. */
export function placeActions(place: FoundPlace): Choice[] {
  const onMap: Choice = { key: 'show', icon: 'map', title: t('Show on the map', 'Auf der Karte zeigen'), does: opens(`/map?pin=${place.lat.toFixed(5)},${place.lon.toFixed(5)}`) };
  if (!may('trips:write')) return [onMap];
  return [
    onMap,
    { key: 'from', icon: 'book', title: t('Book a ride from here', 'Fahrt von hier bestellen'), detail: doubtOf(place), does: () => book({ pickup: place }) },
    { key: 'to', icon: 'book', title: t('Book a ride to here', 'Fahrt hierher bestellen'), detail: doubtOf(place), does: () => book({ dropoff: place }) },
  ];
}

export function commandLine({ id, icon, title, key, run }: Command): Choice {
  return { key: `command ${id}`, icon, title, aside: key && <kbd aria-hidden="true">{keyText(key)}</kbd>, recent: id === 'leave' ? undefined : { kind: 'command', id }, does: run };
}

/** Nothing for a place of another city, or a command that the operator may not use. */
export function recentLine(recent: Recent, commands: readonly Command[], city: LiveCity): Choice | undefined {
  const { id } = recent;
  const key = `${recent.kind} ${id}`;
  switch (recent.kind) {
    case 'rider':
      return { key, recent, icon: 'riders', title: riderName(id), does: opens(`/riders/${id}`) };
    case 'driver':
      return { key, recent, icon: 'drivers', title: driverName(id), does: opens(`/drivers/${id}`) };
    case 'trip':
      return { key, recent, icon: 'trips', title: t(`Trip ${shortId(id)}`, `Fahrt ${shortId(id)}`), detail: riderName(recent.rider), does: opens(`/trips/${id}`) };
    case 'place':
      return recent.city === city.city.id ? placeLine(recent.place, city) : undefined;
    case 'command':
      return commands.filter((command) => command.id === id).map(commandLine)[0];
  }
}
