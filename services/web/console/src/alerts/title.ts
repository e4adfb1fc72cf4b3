/** What an alert is about, in a few words. */
import { distance, roughly } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { Alert } from './feed';

/** Whether somebody has called for help, and no operator takes care of it yet. */
export const isCalling = (alert: Alert) => alert.kind === 'SOS' && !alert.taken_by && !alert.closed_at;

export function titleOf(alert: Alert): string {
  if (alert.kind === 'SOS') return alert.from === 'driver' ? t('SOS from a driver', 'SOS eines Fahrers') : t('SOS from a rider', 'SOS eines Fahrgasts');
  if (alert.kind === 'NOT_REACHED') return t('An SMS to a rider was not delivered; call them', 'Eine SMS an einen Fahrgast wurde nicht zugestellt; bitte anrufen');
  if (alert.kind === 'FAKED_POSITION') return t('A driver’s phone is spoofing its location; they get no offers', 'Das Telefon eines Fahrers sendet gefälschte Positionen; er bekommt keine Angebote');
  if (alert.kind === 'FEE_WAIVED') return t('Fee waived: the GPS track does not support it, or the arrival was reported late', 'Gebühr erlassen: Die GPS-Daten belegen sie nicht, oder die Ankunft wurde verspätet gemeldet');
  if (alert.kind === 'BOOKING_OVERDUE') return t('A pre-booking was due during an outage; ask the rider whether they still need a car', 'Eine Vorbestellung war während eines Ausfalls fällig; fragen Sie, ob noch ein Wagen gebraucht wird');
  if (alert.kind === 'BOOKING_AT_RISK') return t('A pre-booking has no driver yet, or its car will be late; assign one or call the rider', 'Eine Vorbestellung hat noch keinen Fahrer, oder ihr Wagen verspätet sich; bitte zuteilen oder den Fahrgast anrufen');
  if (alert.kind === 'TRIP_IN_DOUBT') return t('A trip comes from a backup; ask whether it was driven, or still needs a car', 'Eine Fahrt stammt aus einer Sicherung; fragen Sie, ob sie gefahren wurde oder noch einen Wagen braucht');
  if (alert.kind === 'INVOICE_NOT_SENT') return t('The e-mail with an invoice or reminder was not sent; check the customer’s address and the mail server, and send it again', 'Die E-Mail mit einer Rechnung oder Mahnung wurde nicht versandt; bitte Adresse des Kunden und Mailserver prüfen und erneut senden');
  if (alert.kind === 'FARE_UNPAID') return t('A passenger has left without paying; the fare is now their debt', 'Ein Fahrgast hat nicht bezahlt; der Fahrpreis steht jetzt als Schuld offen');
  if (alert.kind === 'FARE_IMPLAUSIBLE') return t('A taximeter amount is far from the estimate; ask the driver, and settle the trip if it is wrong', 'Ein Taxameterbetrag weicht stark von der Schätzung ab; bitte nachfragen und die Fahrt gegebenenfalls neu abrechnen');
  if (alert.kind === 'DRIVER_STANDING') return t('A car is not moving towards its pickup; call the driver', 'Ein Wagen steht auf dem Weg zur Abholung; bitte den Fahrer anrufen');
  if (alert.kind === 'PAYMENT_UNCONFIRMED') return t('A rider has not confirmed the card payment for a pre-booking; call them', 'Ein Fahrgast hat die Kartenzahlung einer Vorbestellung nicht bestätigt; bitte anrufen');
  if (alert.kind === 'DISTANCE_ESTIMATED') return t('The GPS track does not confirm a ride’s distance; check its fare', 'Die GPS-Daten belegen die Strecke einer Fahrt nicht; bitte den Fahrpreis prüfen');
  if (alert.kind === 'STEP_CONFLICT') return t('A driver went on without a connection, and it does not fit the trip; ask what they drove and collected', 'Ein Fahrer war ohne Verbindung, und seine Meldung passt nicht zum Auftrag; fragen Sie, was er gefahren und kassiert hat');
  if (alert.kind === 'ENDED_FAR') {
    const left = distance(alert.remaining_m ?? 0);
    return t(`A ride ended ${left} from its destination; check its fare`, `Eine Fahrt endete ${left} vom Ziel entfernt; bitte den Preis prüfen`);
  }
  if (alert.kind === 'LONG_STOP') {
    const time = roughly(alert.stopped_s ?? 0);
    return t(`A car with a passenger on board has been stationary for ${time}`, `Ein besetzter Wagen steht seit ${time}`);
  }
  const [total, expected] = [distance((alert.driven_m ?? 0) + (alert.remaining_m ?? 0)), distance(alert.expected_m ?? 0)];
  return t(`A ride is running long: ${total} instead of ${expected}`, `Eine Fahrt wird ${total} lang statt ${expected}`);
}
