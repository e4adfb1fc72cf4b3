/** One clock for everything that shows passing time, so that two parts of a page never differ by a second. */
import { computed, signal, type ReadonlySignal } from '@preact/signals';
import type { LiveCity } from '../../live/feed';

let timer: ReturnType<typeof setInterval> | undefined;
const seconds = signal(0, {
  watched() {
    timer = setInterval(() => this.value++, 1000);
  },
  unwatched: () => clearInterval(timer),
});

/** A busy city sends two messages a second. While they move the clock, its own seconds would only draw the page once more. */
const FRESH_MS = 600;

const clocks = new WeakMap<LiveCity, ReadonlySignal<{ now: number }>>();

/** Shows the component again every second. */
export function useEverySecond(): void {
  void seconds.value;
}

/** The time of the city that the page shows. A component that reads it is shown again every second, and with each message. */
export function shownNow(city: LiveCity): number {
  let clock = clocks.get(city);
  if (!clock) {
    let shown = { now: 0, version: -1, at: 0 };
    clock = computed(() => {
      void seconds.value;
      const version = city.version.value;
      const at = performance.now();
      // A new object also tells of a message that arrived while a replay stands still.
      if (version !== shown.version || at - shown.at > FRESH_MS) shown = { now: city.now(), version, at };
      return shown;
    });
    clocks.set(city, clock);
  }
  return clock.value.now;
}
