/**
 * Who is signed in. The session is a cookie that scripts cannot read.
 *
 * A link with `#token=…` also signs in, for this tab only. The city of `hexcab up` on the same machine has such a link. The
 * token is removed from the address, so it is neither in the history nor in a copied address.
 */
import { signal } from '@preact/signals';

const KEY = 'hexcab.token';

export const token = signal(takeFromAddress() ?? sessionStorage.getItem(KEY) ?? undefined);

/** `unknown` until the gateway has answered a first request. */
export const session = signal<'unknown' | 'open' | 'none'>('unknown');

function takeFromAddress(): string | undefined {
  const found = new URLSearchParams(location.hash.slice(1)).get('token');
  if (!found) return undefined;
  history.replaceState(null, '', location.pathname + location.search);
  sessionStorage.setItem(KEY, found);
  return found;
}

/** The gateway knows no session of this browser. */
export function sessionEnded(): void {
  sessionStorage.removeItem(KEY);
  token.value = undefined;
  session.value = 'none';
}
