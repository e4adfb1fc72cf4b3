/** Loads the values for all keys that a page asks for while it is drawn, with one request. */
import { signal, type Signal } from '@preact/signals';

/** How long keys are collected. Parts of a page are drawn a moment after each other. */
const COLLECT_MS = 15;
/** A value that is shown after this time is loaded again, because names and cars change. */
const FRESH_MS = 5 * 60_000;
/** A value that could not be loaded is loaded again after this time, if it is still shown. */
const RETRY_MS = 10_000;
/** Above this number, the values that were asked for first are forgotten. */
const KNOWN_MAX = 20_000;

/** `value` is missing if there is none, or if it could not be loaded. */
export interface Answer<V> {
  value?: V | undefined;
}

interface Entry<V> {
  answer: Signal<Answer<V> | undefined>;
  /** When it is loaded again, in the time of `Date.now()`. */
  staleAt: number;
}

export class Batched<V> {
  private readonly known = new Map<string, Entry<V>>();
  private readonly wanted: [string, Entry<V>][] = [];
  private isLoading = false;

  /** `load` gets at most `keysMax` keys, and leaves out those without a value. */
  constructor(
    private readonly keysMax: number,
    private readonly load: (keys: string[]) => Promise<ReadonlyMap<string, V>>,
  ) {}

  /** Nothing while it loads. A component that has asked is drawn again when the answer is there. */
  get(key: string): Answer<V> | undefined {
    let entry = this.known.get(key);
    if (!entry) {
      const [oldest] = this.known.keys();
      if (this.known.size >= KNOWN_MAX) this.known.delete(oldest!);
      entry = { answer: signal(undefined), staleAt: 0 };
      this.known.set(key, entry);
    }
    if (entry.staleAt <= Date.now()) this.want(key, entry);
    return entry.answer.value;
  }

  /** Loads a value again that has changed. */
  refresh(key: string): void {
    const entry = this.known.get(key);
    if (entry) this.want(key, entry);
  }

  clear(): void {
    this.known.clear();
    this.wanted.length = 0;
  }

  private want(key: string, entry: Entry<V>): void {
    entry.staleAt = Infinity;
    this.wanted.push([key, entry]);
    if (this.isLoading) return;
    this.isLoading = true;
    setTimeout(() => void this.loadAll(), COLLECT_MS);
  }

  private async loadAll(): Promise<void> {
    // One request after another, so that a long list does not reach the gateway's limits.
    // oxlint-disable-next-line no-await-in-loop
    while (this.wanted.length > 0) await this.loadSome(this.wanted.splice(0, this.keysMax));
    this.isLoading = false;
  }

  private async loadSome(some: [string, Entry<V>][]): Promise<void> {
    const values = await this.load(some.map(([key]) => key)).catch(() => undefined);
    for (const [key, entry] of some) {
      if (values) entry.staleAt = Date.now() + FRESH_MS;
      entry.answer.value = { value: values ? values.get(key) : entry.answer.peek()?.value };
    }
    if (!values) setTimeout(() => some.forEach(([, entry]) => askAgain(entry)), RETRY_MS);
  }
}

/** Draws the components again that show an entry, so that they ask for it. */
function askAgain<V>(entry: Entry<V>): void {
  entry.staleAt = 0;
  entry.answer.value = { ...entry.answer.peek() };
}
