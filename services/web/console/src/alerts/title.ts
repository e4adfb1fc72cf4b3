/** What an alert is about, in a few words. */
import { distance, roughly } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { Alert } from './feed';

/** Whether somebody has called for help, and no operator takes care of it yet. */
export const isCalling = (alert: Alert) => alert.kind === 'SOS' && !alert.taken_by && !alert.closed_at;

export function titleOf(alert: Alert): string {
  if (alert.kind === 'SOS') return alert.from === 'driver' ? t('SOS from a driver', 'SOS eines Fahrers') : t('SOS from a rider', 'SOS eines Fahrgasts');
  if (alert.kind === 'NOT_REACHED') return t('A text message has not reached a rider; call them', 'Eine SMS hat einen Fahrgast nicht erreicht; bitte anrufen');
  if (alert.kind === 'FAKED_POSITION') return t('A driver’s phone sends faked positions; they get no offers', 'Das Telefon eines Fahrers sendet gefälschte Positionen; er bekommt keine Angebote');
  if (alert.kind === 'FEE_WAIVED') return t('A fee was waived: the car’s positions do not support it', 'Eine Gebühr ist entfallen: Die Positionen des Autos belegen sie nicht');
  if (alert.kind === 'PAYMENT_UNCONFIRMED') return t('A rider has not confirmed the card payment for a booked ride; call them', 'Ein Fahrgast hat die Kartenzahlung einer Vorbestellung nicht bestätigt; bitte anrufen');
  if (alert.kind === 'DISTANCE_ESTIMATED') return t('Positions of a metered ride are missing; check its price', 'Bei einer Fahrt nach Strecke fehlen Positionen; bitte den Preis prüfen');
  if (alert.kind === 'ENDED_FAR') {
    const left = distance(alert.remaining_m ?? 0);
    return t(`A ride ended ${left} from its destination; check its price`, `Eine Fahrt endete ${left} vom Ziel entfernt; bitte den Preis prüfen`);
  }
  if (alert.kind === 'LONG_STOP') {
    const time = roughly(alert.stopped_s ?? 0);
    return t(`A car stands still with its rider for ${time}`, `Ein Auto steht seit ${time} mit seinem Fahrgast`);
  }
  const [total, expected] = [distance((alert.driven_m ?? 0) + (alert.remaining_m ?? 0)), distance(alert.expected_m ?? 0)];
  return t(`A ride will be ${total} instead of ${expected}`, `Eine Fahrt wird ${total} lang statt ${expected}`);
}
