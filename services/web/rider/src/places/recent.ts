/** The places of earlier rides, which are offered again with their entrances and notes. They are only in this browser. */
import { signal } from '@preact/signals';
import { remember, remembered } from '../../../shared/src/account/account';
import type { ChosenPlace } from '../../../shared/src/places/chosen-place';
import { metresBetween, type Place } from '../../../shared/src/gateway/cities';

export interface NamedPlace extends Place {
  name: string;
  area?: string | undefined;
  /** What orders say about it. A point on the map has no name in it, because `name` is only the nearest address. */
  chosen?: ChosenPlace | undefined;
  /** Whether `name` and `area` are those of the nearest address. */
  isNearest?: boolean;
}

const RECENT = 'places';
const RECENT_MAX = 8;
/** Places with an entrance or a note stay until there are this many. */
const SAVED_MAX = 30;
/** Two places with a smaller distance are the same. */
const SAME_M = 60;

export const recent = signal<readonly NamedPlace[]>(remembered<NamedPlace[]>(RECENT) ?? []);

export const hasNote = ({ chosen }: NamedPlace) => !!(chosen?.entrance || chosen?.note);
const isNear = (one: Place, other: Place) => metresBetween(one, other) <= SAME_M;

/** Puts a place at the beginning of the list that is offered next time. A neighbour with a note of its own stays. */
export function keep(place: NamedPlace): void {
  const others = recent.value.filter((one) => !isNear(one, place) || (hasNote(one) && one.name !== place.name));
  recent.value = [place, ...others].filter((one, index) => index < RECENT_MAX || hasNote(one)).slice(0, SAVED_MAX);
  remember(RECENT, recent.value);
}

/** The place with the entrance and the note that it had in an earlier ride. */
export function withEarlierNote(place: NamedPlace): NamedPlace {
  const earlier = recent.value.find((one) => one.name === place.name && isNear(one, place) && hasNote(one))?.chosen;
  if (!earlier || hasNote(place)) return place;
  return { ...place, chosen: { ...place.chosen, entrance: earlier.entrance ?? null, note: earlier.note ?? null } };
}

/** What a list shows below the name. */
export function recentDetail({ area, chosen }: NamedPlace): string {
  return [area, chosen?.entrance, chosen?.note].filter(Boolean).join(' · ');
}
