/**
 * Who has signed in to the app for riders or drivers. The app remembers it, so that it also opens without a network.
 *
 * A browser has one session for all apps of a gateway. An operator who signs in as a rider is no longer signed in to the console.
 */
import { signal } from '@preact/signals';
import { ApiError, get, type Schemas } from '../gateway/api';
import { session, sessionEnded } from '../gateway/session';
import { isStranger } from '../gateway/visit';

export type Account = Schemas['CurrentSessionView'];
export type AppRole = 'RIDER' | 'DRIVER';

/** What the app stores about its user begins with this, and is removed when they sign out. */
export const STORED = 'hexcab.mine.';
/** This and a driver's id begin the keys of what they have not delivered. It outlasts their session. */
export const UNSENT = 'hexcab.unsent.';

export const account = signal<Account | undefined>(undefined);
/** Set if somebody is signed in to another app in this browser. */
export const otherRole = signal<Account['role'] | undefined>(undefined);

/** Stores a value for the time without a network. */
export function remember(name: string, value: unknown, prefix: string = STORED): void {
  if (value === undefined) localStorage.removeItem(prefix + name);
  else localStorage.setItem(prefix + name, JSON.stringify(value));
}

export function remembered<T>(name: string, prefix: string = STORED): T | undefined {
  const text = localStorage.getItem(prefix + name);
  try {
    return text ? (JSON.parse(text) as T) : undefined;
  } catch {
    return undefined;
  }
}

/** Removes what this browser knows about the user, and the keys with these prefixes. */
export async function forget(...prefixes: string[]): Promise<void> {
  for (const storage of [localStorage, sessionStorage]) {
    for (const key of Object.keys(storage)) {
      if ([STORED, ...prefixes].some((prefix) => key.startsWith(prefix))) storage.removeItem(key);
    }
  }
  await endPush().catch(() => undefined);
}

/** Ends the push notifications of this browser, in all apps. */
export async function endPush(): Promise<void> {
  const workers = (await navigator.serviceWorker?.getRegistrations()) ?? [];
  await Promise.all(workers.map(async (worker) => (await worker.pushManager?.getSubscription())?.unsubscribe()));
}

/** Asks the gateway who has signed in. Fails only if there is neither an answer nor a user from before. */
export async function loadAccount(role: AppRole): Promise<void> {
  if (session.peek() === 'unknown' && !remembered(role) && (await isStranger())) {
    await forget();
    return sessionEnded();
  }
  try {
    const current = await get('/v1/sessions/current');
    otherRole.value = current.role === role ? undefined : current.role;
    if (current.role !== role) return sessionEnded();
    const before = remembered<Account>(role);
    if (before?.id !== current.id) await forget();
    remember(role, current);
    // The page can still show what it knows of somebody else.
    if (before && before.id !== current.id) return location.reload();
    account.value = current;
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) {
      const wasKnown = remembered(role) !== undefined;
      await forget();
      // The page still has what was stored about them, and somebody else may sign in now.
      if (wasKnown) location.reload();
      return;
    }
    // After a sign-in, the remembered account can be that of another user.
    const before = session.value === 'unknown' ? remembered<Account>(role) : undefined;
    if (!before) throw error;
    account.value = before;
  }
  session.value = 'open';
}
