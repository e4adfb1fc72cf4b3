/**
 * Adds the functions that the oldest supported browsers lack (docs/internals/web-apps.md). Pages and workers import this first, because other
 * modules call them while they load.
 */

function add(owner: object, name: string, value: unknown): void {
  if (!(name in owner)) Object.defineProperty(owner, name, { value, writable: true, configurable: true });
}

type Test<T> = (item: T, index: number) => unknown;

add(Array.prototype, 'toSorted', function <T>(this: T[], compare?: (a: T, b: T) => number) {
  const copy = [...this];
  copy.sort(compare);
  return copy;
});
add(Array.prototype, 'toReversed', function <T>(this: T[]) {
  return this.map((_, index) => this[this.length - 1 - index]);
});
add(Array.prototype, 'findLastIndex', function <T>(this: T[], test: Test<T>) {
  let index = this.length - 1;
  while (index >= 0 && !test(this[index]!, index)) index--;
  return index;
});
add(Array.prototype, 'findLast', function <T>(this: T[], test: Test<T>) {
  return this[this.findLastIndex(test)];
});
add(Array.prototype, 'with', function <T>(this: T[], changed: number, value: T) {
  const at = changed < 0 ? changed + this.length : changed;
  return this.map((item, index) => (index === at ? value : item));
});

add(AbortSignal.prototype, 'throwIfAborted', function (this: AbortSignal) {
  if (this.aborted) throw this.reason ?? new DOMException('The operation was aborted.', 'AbortError');
});
add(AbortSignal, 'timeout', (milliseconds: number) => {
  const stop = new AbortController();
  setTimeout(() => stop.abort(new DOMException('The operation timed out.', 'TimeoutError')), milliseconds);
  return stop.signal;
});
add(AbortSignal, 'any', (signals: AbortSignal[]) => {
  const stop = new AbortController();
  for (const one of signals) {
    if (one.aborted) stop.abort(one.reason);
    else one.addEventListener('abort', () => stop.abort(one.reason), { once: true });
  }
  return stop.signal;
});

// New browsers lack it, too, on a page without HTTPS, such as a test city in the office's network.
add(crypto, 'randomUUID', () => {
  const digits = [...crypto.getRandomValues(new Uint8Array(32))].map((byte) => byte % 16);
  // The version and the variant, by RFC 9562.
  digits[12] = 4;
  digits[16] = 8 + (digits[16]! % 4);
  const hex = digits.map((digit) => digit.toString(16)).join('');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
});
