/** A trip can lack fields: one that an earlier release has stored in the browser, or that its gateway sends during an upgrade. */
const DEFAULTS = { stops: [], extras: [], needs_code: true, reached_stops: 0 };

export function withDefaults<T extends object>(trip: T): T {
  return { ...DEFAULTS, ...trip };
}
