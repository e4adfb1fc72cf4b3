/** Texts for errors of the API. Its own texts are English and for programmers, so the usual errors have texts here. */
import { ApiError } from '../gateway/api';
import { language, texts } from './texts';

const t = texts(
  {
    OFFLINE: 'No connection. Check your network and try again.',
    CODE_WRONG: 'This code is wrong or has expired.',
    CODES_LIMITED: 'Too many codes were sent. Try again later.',
    PHONE_REFUSED:
      'This number cannot receive our messages. Check it. If you replied STOP to one of our messages, send START to the same number.',
    CODE_NOT_SENT: 'The code could not be sent. Try again.',
    SIGN_IN_LIMITED: 'Too many attempts. Try again later.',
    SIGN_IN_NOT_CONFIGURED: 'Signing in by phone is not available here.',
    PHONE_INVALID: 'This phone number is incomplete. Enter it with its area code, or with its country code, such as +49.',
    PHONE_TAKEN: 'This number already has an account here. Sign in with it, or ask us to move the number to this account.',
    OVERLOADED: 'We are very busy. Please try again in a minute.',
    RATE_LIMITED: 'Too many requests. Wait a moment and try again.',
    REQUEST_IN_FLIGHT: 'Your request is still being processed. Try again in a moment.',
    OUT_OF_SERVICE_AREA: 'This place is outside our service area.',
    OUT_OF_PICKUP_AREA: 'We pick up only in our home area. The destination can be outside it.',
    TOO_MANY_PASSENGERS: 'This car has too few seats. Choose a larger one.',
    CARDS_NOT_TAKEN: 'Cards are not accepted in the app. Pay in the car.',
    CASH_NOT_TAKEN: 'Cash is not accepted here. Choose another payment method.',
    TERMINAL_NOT_TAKEN: 'Cards are not accepted in the car here. Choose another payment method.',
    QUOTE_FOR_ANOTHER_RIDE: 'The ride has changed in the meantime. Check the new price.',
    NO_DRIVER: 'This is possible only while the trip has a driver.',
    CALL_TOO_EARLY: 'It is too early for this ride. Move it to an earlier time, or call us.',
    CALL_TOO_LATE: 'The booked time has long passed, and the fare is now higher. Reschedule the ride, or call us.',
    CAR_NOT_SEEN: 'We cannot see where the car is. Ask your driver to change the destination.',
    CHANGE_NEEDS_OPERATOR: 'Only the office can make this change. Please call us.',
    NOT_SCHEDULED: 'This ride has already started or ended.',
    NO_ROUTE: 'There is no route between these places. Choose a place that cars can reach.',
    NEED_UNKNOWN: 'This option is no longer available. Choose your requirements again.',
    PICKUP_TIME_PASSED: 'This time has passed. Choose a later one.',
    SETUP_INCOMPLETE: 'This ride cannot be ordered yet. Please call us.',
    SCHEDULE_TOO_FAR: 'This is too far ahead. Choose an earlier time.',
    TOO_MANY_OPEN_TRIPS: 'You have reached the limit of concurrent rides. Wait until one has ended, cancel one, or call the office.',
    TOO_MANY_BOOKED_TRIPS: 'You have reached the limit of scheduled rides. Cancel one, or call the office.',
    RIDER_BUSY: 'You already have a ride. If this one is for someone else, enter their name.',
    QUOTE_EXPIRED: 'The price is out of date. Check the new one.',
    CARD_NOT_FOUND: 'Choose a card first.',
    CARD_REMOVED: 'This card was removed. Choose another one.',
    CARD_EXPIRED: 'This card has expired. Choose another one.',
    DEBTS_OPEN: 'Please pay the outstanding balance of an earlier trip first.',
    OFFER_EXPIRED: 'The offer has expired.',
    EMAIL_INVALID: 'Enter an address such as ana@example.com.',
    EMAIL_CODE_WRONG: 'This code is wrong or has expired.',
    EMAIL_CODES_LIMITED: 'Too many codes were sent. Try again tomorrow.',
    EMAIL_NOT_SENT: 'The e-mail could not be sent. Check the address and try again.',
    EMAIL_NOT_CONFIGURED: 'E-mails are not available here.',
    noCarInTime: (minutes: number) => `All cars are busy, and none would reach you in time. Try again in ${minutes} min, or schedule a ride for later.`,
    busy: 'The service is unavailable. Try again in a moment.',
    other: (detail: string) => detail,
  },
  {
    OFFLINE: 'Keine Verbindung. Prüfen Sie Ihr Netz und versuchen Sie es noch einmal.',
    CODE_WRONG: 'Dieser Code ist falsch oder zu alt.',
    CODES_LIMITED: 'Es wurden zu viele Codes gesendet. Versuchen Sie es später noch einmal.',
    PHONE_REFUSED:
      'Diese Nummer bekommt keine Nachrichten von uns. Prüfen Sie sie. Wenn Sie auf eine unserer Nachrichten mit STOP geantwortet haben, senden Sie START an dieselbe Nummer.',
    CODE_NOT_SENT: 'Der Code konnte nicht gesendet werden. Versuchen Sie es noch einmal.',
    SIGN_IN_LIMITED: 'Zu viele Versuche. Versuchen Sie es später noch einmal.',
    SIGN_IN_NOT_CONFIGURED: 'Die Anmeldung per Telefon ist hier nicht verfügbar.',
    PHONE_INVALID: 'Das ist keine vollständige Telefonnummer. Geben Sie sie mit der Vorwahl ein, oder mit der Landesvorwahl, zum Beispiel +49.',
    PHONE_TAKEN: 'Diese Nummer hat hier schon ein Konto. Melden Sie sich mit ihr an, oder bitten Sie uns, die Nummer zu diesem Konto zu nehmen.',
    OVERLOADED: 'Es ist gerade sehr viel los. Bitte versuchen Sie es in einer Minute noch einmal.',
    RATE_LIMITED: 'Zu viele Anfragen. Warten Sie einen Moment und versuchen Sie es noch einmal.',
    REQUEST_IN_FLIGHT: 'Ihre Anfrage wird noch bearbeitet. Versuchen Sie es gleich noch einmal.',
    OUT_OF_SERVICE_AREA: 'Dieser Ort liegt außerhalb unseres Gebiets.',
    OUT_OF_PICKUP_AREA: 'Wir holen nur in unserem Gebiet ab. Das Ziel darf außerhalb liegen.',
    TOO_MANY_PASSENGERS: 'Dieser Wagen hat zu wenige Plätze. Wählen Sie einen größeren.',
    CARDS_NOT_TAKEN: 'Kartenzahlung in der App ist nicht möglich. Bezahlen Sie im Wagen.',
    CASH_NOT_TAKEN: 'Barzahlung ist hier nicht möglich. Wählen Sie eine andere Zahlungsart.',
    TERMINAL_NOT_TAKEN: 'Kartenzahlung im Wagen ist hier nicht möglich. Wählen Sie eine andere Zahlungsart.',
    QUOTE_FOR_ANOTHER_RIDE: 'Die Fahrt hat sich inzwischen geändert. Prüfen Sie den neuen Preis.',
    NO_DRIVER: 'Das geht nur, solange die Fahrt einen Fahrer hat.',
    CALL_TOO_EARLY: 'Für diese Fahrt ist es zu früh. Verlegen Sie sie auf eine frühere Zeit, oder rufen Sie uns an.',
    CALL_TOO_LATE: 'Die gebuchte Zeit ist lange vorbei, und die Fahrt kostet jetzt mehr. Verlegen Sie sie, oder rufen Sie uns an.',
    CAR_NOT_SEEN: 'Wir sehen nicht, wo der Wagen ist. Bitten Sie den Fahrer, das Ziel zu ändern.',
    CHANGE_NEEDS_OPERATOR: 'Das kann nur die Zentrale ändern. Bitte rufen Sie uns an.',
    NOT_SCHEDULED: 'Diese Fahrt hat schon begonnen oder ist zu Ende.',
    NO_ROUTE: 'Keine Straße verbindet diese beiden Orte. Wählen Sie einen Ort an einer Straße, die Autos benutzen können.',
    NEED_UNKNOWN: 'Das wird hier nicht mehr angeboten. Wählen Sie noch einmal, was Sie brauchen.',
    PICKUP_TIME_PASSED: 'Diese Zeit ist vorbei. Wählen Sie eine spätere.',
    SETUP_INCOMPLETE: 'Diese Fahrt kann noch nicht bestellt werden. Bitte rufen Sie uns an.',
    SCHEDULE_TOO_FAR: 'Das ist zu weit im Voraus. Wählen Sie eine frühere Zeit.',
    TOO_MANY_OPEN_TRIPS: 'Sie haben die Höchstzahl gleichzeitiger Fahrten erreicht. Warten Sie, bis eine endet, stornieren Sie eine, oder rufen Sie die Zentrale an.',
    TOO_MANY_BOOKED_TRIPS: 'Sie haben die Höchstzahl an Vorbestellungen erreicht. Stornieren Sie eine, oder rufen Sie die Zentrale an.',
    RIDER_BUSY: 'Sie haben schon eine Fahrt. Wenn diese für jemand anderen ist, geben Sie den Namen ein.',
    QUOTE_EXPIRED: 'Der Preis ist nicht mehr aktuell. Prüfen Sie den neuen.',
    CARD_NOT_FOUND: 'Wählen Sie zuerst eine Karte.',
    CARD_REMOVED: 'Diese Karte wurde entfernt. Wählen Sie eine andere.',
    CARD_EXPIRED: 'Diese Karte ist abgelaufen. Wählen Sie eine andere.',
    DEBTS_OPEN: 'Bitte bezahlen Sie zuerst den offenen Betrag einer früheren Fahrt.',
    OFFER_EXPIRED: 'Das Angebot ist abgelaufen.',
    EMAIL_INVALID: 'Prüfen Sie die Adresse. Sie sieht aus wie ana@example.com.',
    EMAIL_CODE_WRONG: 'Dieser Code ist falsch oder zu alt.',
    EMAIL_CODES_LIMITED: 'Es wurden zu viele Codes gesendet. Versuchen Sie es morgen noch einmal.',
    EMAIL_NOT_SENT: 'Die E-Mail konnte nicht gesendet werden. Prüfen Sie die Adresse und versuchen Sie es noch einmal.',
    EMAIL_NOT_CONFIGURED: 'E-Mails sind hier nicht möglich.',
    noCarInTime: (minutes) => `Alle Wagen sind besetzt, und keiner wäre rechtzeitig bei Ihnen. Versuchen Sie es in ${minutes} Min. noch einmal, oder bestellen Sie für später vor.`,
    busy: 'Wir können gerade nicht antworten. Versuchen Sie es gleich noch einmal.',
    other: (detail) => `Das hat nicht geklappt: ${detail}`,
  },
);

const moreTexts: (() => Record<string, string>)[] = [];

/** Adds the texts for errors of a part of an app that is loaded later. */
export function addProblemTexts(more: () => Record<string, string>): void {
  moreTexts.push(more);
}

/** What to tell the person about an error. */
export function problemText(error: unknown): string {
  if (!(error instanceof ApiError)) return t().other(error instanceof Error ? error.message : String(error));
  if (error.reason === 'NO_CAR_IN_TIME') return t().noCarInTime(Math.max(1, Math.ceil(error.retryAfterS / 60)));
  const known = [t, ...moreTexts].flatMap((all) => Object.entries<unknown>(all())).find(([reason]) => reason === error.reason)?.[1];
  if (typeof known === 'string') return known;
  if (error.status >= 500) return t().busy;
  const text = error.message.charAt(0).toUpperCase() + error.message.slice(1);
  return language.value === 'en' ? text : t().other(text);
}
