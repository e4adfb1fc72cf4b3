/** How old the data on the page is, and when it is worth asking again. */
import { signal } from '@preact/signals';

/** The gateway sends something at least every 5 s, so after this time two messages are missing. */
export const SILENCE_MS = 12_000;

/** When the last data came (`Date.now()`), while the page has no working connection. */
export const staleSince = signal<number | undefined>(undefined);

/** When each part of the page was loaded that cannot be loaded again at the moment. */
export const oldParts = signal<ReadonlyMap<PartAge, number>>(new Map());

const waiting = new Set<() => void>();

/** Calls `retry` whenever the network or the gateway is back, until the returned function is called. */
export function whenBack(retry: () => void): () => void {
  const call = () => retry();
  waiting.add(call);
  addEventListener('online', call);
  return () => {
    waiting.delete(call);
    removeEventListener('online', call);
  };
}

/** The gateway answers again. */
export function reportBack(): void {
  for (const call of Array.from(waiting)) call();
}

/** The age of data that a page asks for again and again. It is old when no request has been answered for `SILENCE_MS`. */
export class PartAge {
  private answeredAt: number | undefined;
  private timer: ReturnType<typeof setTimeout> | undefined;

  asked(): void {
    const since = this.answeredAt;
    if (since !== undefined) this.timer ??= setTimeout(() => (oldParts.value = new Map(oldParts.peek()).set(this, since)), SILENCE_MS);
  }

  answered(): void {
    this.forget();
    this.answeredAt = Date.now();
  }

  /** The data is not shown any more. */
  forget(): void {
    clearTimeout(this.timer);
    this.timer = this.answeredAt = undefined;
    const parts = new Map(oldParts.peek());
    if (parts.delete(this)) oldParts.value = parts;
  }
}
