/** Sends requests about many rides. The gateway may need several attempts for them, and each goes on where the last one ended. */
import { ApiError } from './api';

const ATTEMPTS_MAX = 8;
const PAUSE_MS = 1000;

/** Repeats a request while the gateway needs more time. `post` gives the same request the same key, so that nothing happens twice. */
export async function persistently<T>(send: () => Promise<T>, attempts = ATTEMPTS_MAX): Promise<T> {
  try {
    return await send();
  } catch (error) {
    if (!(error instanceof ApiError && error.isOpen) || attempts === 1) throw error;
  }
  await new Promise((done) => setTimeout(done, PAUSE_MS));
  return persistently(send, attempts - 1);
}
