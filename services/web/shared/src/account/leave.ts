/** Signs out. The next person who uses this browser sees nothing of this one, and gets none of their notifications. */
import { account, forget, UNSENT } from './account';
import { signOut } from '../gateway/api';
import { switchPushOff } from '../notifications/notifications';

export async function leave(): Promise<void> {
  // If this fails, the browser refuses what is sent to it.
  await switchPushOff().catch(() => undefined);
  await signOut();
  await forget(UNSENT + account.peek()?.id);
  // The page itself also knows places, cards and messages. A new one does not.
  location.replace(import.meta.env.BASE_URL);
}
