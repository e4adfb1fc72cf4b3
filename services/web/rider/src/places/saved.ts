/** Home and Work. They are only in this browser, and signing out removes them. */
import { signal } from '@preact/signals';
import { remember, remembered } from '../../../shared/src/account/account';
import type { NamedPlace } from './recent';

export const SAVED_NAMES = ['home', 'work'] as const;
export type SavedName = (typeof SAVED_NAMES)[number];
type Saved = Partial<Record<SavedName, NamedPlace | undefined>>;

const KEY = 'saved';

export const saved = signal<Saved>(remembered<Saved>(KEY) ?? {});

export const isSavedName = (name: string | null): name is SavedName => SAVED_NAMES.some((one) => one === name);

/** Without a place, it removes the saved one. */
export function save(name: SavedName, place: NamedPlace | undefined): void {
  saved.value = { ...saved.value, [name]: place };
  remember(KEY, saved.value);
}

/** Whether a list that has Home and Work would show this place twice. */
export function isSaved({ lat, lon }: NamedPlace): boolean {
  return Object.values(saved.value).some((place) => place?.lat === lat && place.lon === lon);
}
