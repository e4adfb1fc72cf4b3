/** Asks for a part of the map until it arrives. MapLibre asks only once, so a part that failed would be missing until a reload. */
import { signal } from '@preact/signals';
import { whenBack } from '../gateway/freshness';

/** The number of parts that have failed or take long, and are still wanted. */
export const lateParts = signal(0);

const LATE_MS = 1_500;
/** The pause after a failure, and the time for an attempt. Both double up to the second value, so that a slow network gets through. */
const PAUSE_MS = [1_000, 15_000] as const;
const PATIENCE_MS = [12_000, 60_000] as const;

const nth = ([first, most]: readonly [number, number], failures: number) => Math.min(first * 2 ** failures, most);

/** Resolves after this time, when the network is back, or when `stop` is aborted. */
function pause(ms: number, stop: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      stopWaiting();
      stop.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    const stopWaiting = whenBack(end);
    stop.addEventListener('abort', end);
  });
}

/** Fails only when `wanted` is aborted. `failed` is called before each further attempt. */
export async function untilLoaded<T>(load: (stop: AbortController) => Promise<T>, wanted: AbortSignal, failed: () => void): Promise<T> {
  const attempt = async (failures: number): Promise<T> => {
    if (wanted.aborted) throw new DOMException('The map does not need this part.', 'AbortError');
    const stop = new AbortController();
    const abort = () => stop.abort();
    wanted.addEventListener('abort', abort);
    // When the network is back, a request from before can hang for minutes, so it ends then, too.
    const hangs = pause(nth(PATIENCE_MS, failures), stop.signal).then(() => undefined);
    const loaded = await Promise.race([load(stop).then((part) => ({ part }), () => null), hangs]);
    wanted.removeEventListener('abort', abort);
    abort();
    if (loaded) return loaded.part;
    if (!wanted.aborted) {
      failed();
      // Only a request that was refused needs a pause.
      if (loaded === null) await pause(nth(PAUSE_MS, failures), wanted);
    }
    return attempt(failures + 1);
  };
  let isLate = false;
  const late = setTimeout(() => {
    isLate = true;
    lateParts.value++;
  }, LATE_MS);
  return attempt(0).finally(() => {
    clearTimeout(late);
    if (isLate) lateParts.value--;
  });
}
