/** What the apps for riders and drivers load before they show anything: who has signed in, and the cities. */
import { effect, signal, untracked } from '@preact/signals';
import { loadAccount, remember, remembered, type AppRole } from '../account/account';
import { ApiError } from '../gateway/api';
import { cities, loadCities, type City } from '../gateway/cities';
import { whenBack } from '../gateway/freshness';
import { renewPush } from '../notifications/notifications';
import { problemText } from '../locale/problems';
import { session } from '../gateway/session';

const CITIES = 'cities';
const RETRY_MS = 5_000;

/** Why the app cannot start. */
export const startProblem = signal<string | undefined>(undefined);

export async function load(role: AppRole): Promise<void> {
  startProblem.value = undefined;
  try {
    // The answer changes the session, and with it this function is called again.
    if (session.peek() === 'unknown') return await loadAccount(role);
    // Without a network, the stored cities are enough to show the current trip.
    cities.value ??= remembered<City[]>(CITIES);
    await loadCities();
    remember(CITIES, cities.value);
    // The app works without notifications, and tries again at its next start.
    if (session.peek() === 'open') await renewPush().catch(() => undefined);
  } catch (error) {
    if (!cities.value) startProblem.value = problemText(error);
    if (startProblem.value && error instanceof ApiError && error.isOpen) setTimeout(() => startProblem.peek() && void load(role), RETRY_MS);
  }
}

/** Loads now, when somebody has signed in, and when the network is back. */
export function keepLoaded(role: AppRole): void {
  // Only the session starts it: it changes what it reads.
  effect(() => {
    if (session.value !== 'none') untracked(() => void load(role));
  });
  whenBack(() => void load(role));
}
