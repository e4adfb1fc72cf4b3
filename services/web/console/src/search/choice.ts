/** The lines of the search, their groups, and which of them Enter takes. */
import type { ComponentChildren } from 'preact';
import type { FoundPlace } from '../../../shared/src/places/places';
import type { IconName } from '../parts/icon';
import type { Recent } from './recent';

export interface Choice {
  /** Stays the same while other lines come and go. */
  key: string;
  icon: IconName;
  title: string;
  detail?: string | undefined;
  /** What stands at the right: a state, a time or a key. */
  aside?: ComponentChildren;
  /** What the list of recent choices keeps of it. */
  recent?: Recent | undefined;
  /** What choosing it does. An address first asks what to do with it. */
  does: (() => void) | { place: FoundPlace };
}

export interface Group {
  title: string;
  choices: Choice[];
  /** Whether the choices are still those of an earlier text. */
  isBusy?: boolean;
}

/**
 * The choice that Enter takes if the operator has marked none: the first one. It is `'wait'` while an answer can still change that,
 * because dispatchers type a number and press Enter without looking.
 */
export function firstChoice(groups: readonly Group[]): Choice | 'wait' | undefined {
  const first = groups.find((group) => group.isBusy || group.choices.length > 0);
  return first?.isBusy ? 'wait' : first?.choices[0];
}
