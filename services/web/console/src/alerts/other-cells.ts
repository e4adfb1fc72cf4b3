/**
 * The open alerts of the cells that this page does not show, so that no call for help depends on the city that an operator has open.
 *
 * They are asked for at an interval. A waiting request for each cell could use up the six connections that a browser opens with HTTP/1.1.
 */
import { computed, signal } from '@preact/signals';
import { ApiError, get } from '../../../shared/src/gateway/api';
import { isInCell } from '../../../shared/src/gateway/cell';
import type { City } from '../live/feed';
import type { Alert } from './feed';

export interface OtherCell {
  name: string;
  cities: readonly City[];
  alerts: readonly Alert[];
  /** Whether alerts can be missing, because the cell does not answer. */
  isUncertain: boolean;
}

const EVERY_MS = 3_000;

export const otherCells = signal<readonly OtherCell[]>([]);
export const alertsOfOtherCells = computed(() => otherCells.value.flatMap((cell) => cell.alerts.map((alert) => ({ alert, cell }))));

/** Follows the other cells of these cities, until the returned function is called. */
export function followOtherCells(all: readonly City[]): () => void {
  const names = new Set(all.flatMap((city) => (city.cell && !isInCell(city) ? [city.cell] : [])));
  otherCells.value = Array.from(names, (name) => ({ name, cities: all.filter((city) => city.cell === name), alerts: [], isUncertain: false }));
  const stop = new AbortController();
  for (const name of names) void follow(name, stop.signal);
  return () => stop.abort();
}

async function follow(name: string, stop: AbortSignal): Promise<void> {
  const update = (change: Partial<OtherCell>) => {
    const changed = (cell: OtherCell) => (cell.name === name ? { ...cell, ...change } : cell);
    if (!stop.aborted) otherCells.value = otherCells.value.map(changed);
  };
  try {
    const answer = await get('/v1/operator/alerts', { cell: name, signal: stop });
    update({ alerts: answer.alerts, isUncertain: !answer.complete });
  } catch (error) {
    update({ isUncertain: true });
    // An operator without the right to see alerts.
    if (error instanceof ApiError && error.status === 403) return;
  }
  if (!stop.aborted) setTimeout(() => void follow(name, stop), EVERY_MS);
}

export const namesOf = (cell: OtherCell) => cell.cities.map((city) => city.name).join(', ');
