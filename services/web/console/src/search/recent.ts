/** What the operator has chosen in the search lately. People are kept by id, so an erased account leaves no name here. Signing out removes all. */
import { effect } from '@preact/signals';
import type { FoundPlace } from '../../../shared/src/places/places';
import { session } from '../../../shared/src/gateway/session';

const KEY = 'hexcab.search.recent';
const RECENT_MAX = 5;

export type Recent =
  | { kind: 'rider' | 'driver' | 'command'; id: string }
  | { kind: 'trip'; id: string; rider: string }
  | { kind: 'place'; id: string; city: string; place: FoundPlace };

/** The newest first. */
export function recentChoices(): Recent[] {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(KEY) ?? '[]');
    return Array.isArray(stored) ? (stored as Recent[]) : [];
  } catch {
    return [];
  }
}

export function remember(choice: Recent): void {
  const others = recentChoices().filter(({ kind, id }) => kind !== choice.kind || id !== choice.id);
  try {
    localStorage.setItem(KEY, JSON.stringify([choice, ...others].slice(0, RECENT_MAX)));
  } catch {
    // The choice still opens when the storage is full.
  }
}

effect(() => {
  if (session.value === 'none') localStorage.removeItem(KEY);
});
