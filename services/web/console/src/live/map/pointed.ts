/** What the pointer or the keyboard's focus is on: a car or a waiting rider on the map, or a row of the list. */
import { signal } from '@preact/signals';

export interface Pointed {
  driver?: string;
  trip?: string;
  /** Where the tip stands on the map, in pixels. A row of the list needs none. */
  tip?: { x: number; y: number };
}

export const pointed = signal<Pointed | undefined>(undefined);

export function stopPointingAt(trip: string): void {
  if (pointed.peek()?.trip === trip) pointed.value = undefined;
}
