/** How much waits for a decision. The navigation and the page Today show the same answer. */
import { signal } from '@preact/signals';
import { get, type Schemas } from '../../../shared/src/gateway/api';

const RELOAD_MS = 30_000;

export const queues = signal<Schemas['PendingWorkView'] | undefined>(undefined);
/** Whether something can be missing, because the gateway or a service did not answer. */
export const areQueuesUncertain = signal(false);

let reload: (() => void) | undefined;

/** Counts again at once, after the operator has decided about something. */
export function refreshQueues(): void {
  reload?.();
}

/** Keeps the numbers of a city current, until the returned function is called. */
export function watchQueues(city: string): () => void {
  let request: AbortController | undefined;
  let isAnswered = true;
  const load = () => {
    if (document.hidden) return;
    // The answer to an earlier request must not replace a newer one.
    request?.abort();
    request = new AbortController();
    const stop = request.signal;
    isAnswered = false;
    get('/v1/operator/pending', { query: { city }, signal: stop }).then(
      (answer) => {
        if (stop.aborted) return;
        isAnswered = true;
        queues.value = answer;
        areQueuesUncertain.value = !answer.complete;
      },
      () => !stop.aborted && (areQueuesUncertain.value = true),
    );
  };
  const timer = setInterval(() => {
    if (!isAnswered) areQueuesUncertain.value = true;
    load();
  }, RELOAD_MS);
  reload = load;
  addEventListener('online', load);
  document.addEventListener('visibilitychange', load);
  load();
  return () => {
    clearInterval(timer);
    request?.abort();
    removeEventListener('online', load);
    document.removeEventListener('visibilitychange', load);
    reload = undefined;
    queues.value = undefined;
  };
}

/** A number for a badge. The gateway counts some lists only up to 100. */
export const badgeText = (count: number) => (count > 99 ? '99+' : String(count));
