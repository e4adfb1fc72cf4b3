/** What an alert is about, in a few words. */
import { distance, roughly } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { Alert } from './feed';

/** Whether somebody has called for help, and no operator takes care of it yet. */
export const isCalling = (alert: Alert) => alert.kind === 'SOS' && !alert.taken_by && !alert.closed_at;

export function titleOf(alert: Alert): string {
  if (alert.kind === 'SOS') return alert.from === 'driver' ? t('SOS from a driver', 'SOS eines Fahrers') : t('SOS from a rider', 'SOS eines Fahrgasts');
  if (alert.kind === 'NOT_REACHED') return t('A text message has not reached a rider; call them', 'Eine SMS hat einen Fahrgast nicht erreicht; bitte anrufen');
  if (alert.kind === 'LONG_STOP') {
    const time = roughly(alert.stopped_s ?? 0);
    return t(`A car stands still with its rider for ${time}`, `Ein Auto steht seit ${time} mit seinem Fahrgast`);
  }
  const [total, expected] = [distance((alert.driven_m ?? 0) + (alert.remaining_m ?? 0)), distance(alert.expected_m ?? 0)];
  return t(`A ride will be ${total} instead of ${expected}`, `Eine Fahrt wird ${total} lang statt ${expected}`);
}
