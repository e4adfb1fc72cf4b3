const INSTALLATION = 'hexcab.installation';

/**
 * A random id of the app in this browser. It stays when people sign out: with it, others who request codes for their number cannot keep
 * them from signing in again.
 */
export function installation(): string {
  const known = localStorage.getItem(INSTALLATION);
  if (known) return known;
  const created = crypto.randomUUID();
  localStorage.setItem(INSTALLATION, created);
  return created;
}

/** A name for the list of the user's sessions and devices, such as `Firefox on Linux`. */
export function deviceName(): string {
  const agent = navigator.userAgent;
  const browser = ['Firefox', 'Edg', 'Chrome', 'Safari'].find((name) => agent.includes(name)) ?? 'Browser';
  const system = ['Android', 'iPhone', 'iPad', 'Windows', 'Mac', 'Linux'].find((name) => agent.includes(name));
  return (browser === 'Edg' ? 'Edge' : browser) + (system ? ` on ${system}` : '');
}
