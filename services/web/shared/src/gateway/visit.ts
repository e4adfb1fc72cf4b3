/** What the gateway tells a page before anybody has signed in. */
import { token } from './session';

interface Visit {
  has_cookie?: boolean;
  /** The URL of the sign-in server of a test city on this computer. */
  test_city?: string | null;
}

const PATIENCE_MS = 10_000;

/** The answer of a server that is not the API; none if it fails. */
async function ask<T>(url: string, method = 'GET'): Promise<T | undefined> {
  try {
    const response = await fetch(url, { method, signal: AbortSignal.timeout(PATIENCE_MS) });
    return response.ok ? ((await response.json()) as T) : undefined;
  } catch {
    return undefined;
  }
}

/** Whether it is certain that nobody is signed in. Asking the API would log a 401 in the browser at every first visit. */
export async function isStranger(): Promise<boolean> {
  return !token.peek() && (await ask<Visit>('/visit.json'))?.has_cookie === false;
}

/** The URL of the sign-in server of a test city; none in the city of a fleet. */
export async function testCity(): Promise<string | undefined> {
  return (await ask<Visit>('/visit.json'))?.test_city ?? undefined;
}

/** Calls the sign-in server of a test city. There is no answer in other cities. */
export async function askTestCity<T>(path: string, method?: 'POST'): Promise<T | undefined> {
  const server = await testCity();
  return server ? ask<T>(server + path, method) : undefined;
}
