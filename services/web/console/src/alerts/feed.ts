/** The open alerts, on every page of the console. The gateway answers as soon as something has changed. */
import { effect, signal } from '@preact/signals';
import { ApiError, get, type Schemas } from '../../../shared/src/gateway/api';
import { session } from '../../../shared/src/gateway/session';

export type Alert = Schemas['AlertView'];

export const alerts = signal<readonly Alert[]>([]);
/** Whether the alerts can be old, because the gateway or the notification service does not answer. */
export const isUncertain = signal(false);

const RETRY_MS = 2_000;
/** The gateway answers after 5 s also if nothing has changed. Otherwise the connection is lost, which browsers can notice only after minutes. */
const PATIENCE_MS = 20_000;

effect(() => {
  if (session.value !== 'open') {
    alerts.value = [];
    return undefined;
  }
  const stop = new AbortController();
  void follow(stop.signal);
  return () => stop.abort();
});

async function follow(stop: AbortSignal, after?: string): Promise<void> {
  let version = after;
  let pause = 0;
  try {
    const answer = await get('/v1/operator/alerts', { query: { after }, signal: AbortSignal.timeout(PATIENCE_MS) });
    if (stop.aborted) return;
    version = answer.version;
    alerts.value = answer.alerts;
    isUncertain.value = !answer.complete;
  } catch (error) {
    if (stop.aborted) return;
    isUncertain.value = true;
    // An operator without the right to see alerts.
    if (error instanceof ApiError && error.status === 403) return;
    pause = RETRY_MS;
  }
  if (!stop.aborted) setTimeout(() => void follow(stop, version), pause);
}

/** Shows the change of an own action at once. */
export function replace(changed: Alert): void {
  const others = alerts.value.filter((alert) => alert.id !== changed.id);
  alerts.value = changed.closed_at ? others : [changed, ...others];
}
