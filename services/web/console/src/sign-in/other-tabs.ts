/** Signs a new tab of the console in with the token of another one. A test city's link has a token, and only cookies are shared. */
import { session, token } from '../../../shared/src/gateway/session';

/** A tab asks once, so that signing out does not sign it in again. */
const HAS_ASKED = 'hexcab.asked-other-tabs';
const QUESTION = '';

export function shareTokenWithOtherTabs(): void {
  const tabs = new BroadcastChannel('hexcab.console');
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel reaches only its own origin.
  const send = (message: string) => tabs.postMessage(message);
  let isWaiting = !token.value && !sessionStorage.getItem(HAS_ASKED);
  sessionStorage.setItem(HAS_ASKED, '1');
  tabs.addEventListener('message', ({ data }: MessageEvent<string>) => {
    if (data === QUESTION) {
      if (token.value) send(token.value);
    } else if (isWaiting && session.value !== 'open') {
      isWaiting = false;
      location.hash = `token=${data}`;
      location.reload();
    }
  });
  if (isWaiting) send(QUESTION);
}
