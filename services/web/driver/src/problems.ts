/** Texts for the errors of a driver's steps. Other errors have the texts of all apps. */
import { ApiError } from '../../shared/src/gateway/api';
import { problemText } from '../../shared/src/locale/problems';
import { texts } from '../../shared/src/locale/texts';

const gone = { en: 'The request is not available any more.', de: 'Der Auftrag ist nicht mehr verfügbar.' };
const over = { en: 'This trip has changed. The app shows its new state.', de: 'Der Auftrag hat sich geändert. Die App zeigt den neuen Stand.' };

const t = texts(
  {
    TOO_FAR_FROM_PICKUP: 'You are too far from the pickup. Drive closer, and try again.',
    WRONG_START_CODE: 'This code is wrong. Ask the rider again.',
    START_CODE_LOCKED: 'Too many wrong codes. Please call the office.',
    NO_SHOW_TOO_EARLY: 'Please wait a little longer for the rider.',
    METERED_AMOUNT_TOO_HIGH: 'This is much more than the estimate. Check the amount. If it is right, call the office.',
    EXTRA_TOO_HIGH: 'These extras exceed the limit. Check them. If they are right, call the office.',
    EXTRA_UNKNOWN: 'These extras can no longer be added. Reload the page.',
    STREET_RIDES_OFF: 'Street hails are not allowed here.',
    DRIVER_BUSY: 'You already have a trip.',
    ALREADY_PROMISED: 'Another driver was faster.',
    PROMISE_OVERLAPS: 'This clashes with another of your pre-bookings, or leaves too little travel time.',
    PROMISE_TOO_LATE: 'This ride is about to be dispatched. Stay online to get the request.',
    MAY_NOT_DRIVE: 'You cannot drive at the moment. See Documents.',
    OFFER_EXPIRED: gone.en,
    OFFER_TAKEN: gone.en,
    OFFER_SUPERSEDED: gone.en,
    NO_OPEN_OFFER: gone.en,
    NOT_YOUR_OFFER: gone.en,
    TRIP_NOT_FOUND: over.en,
    TRIP_CHANGED: over.en,
    TRIP_TAKEN: over.en,
    TRIP_CANCELLED: over.en,
  },
  {
    TOO_FAR_FROM_PICKUP: 'Sie sind zu weit vom Abholort entfernt. Fahren Sie näher heran, und versuchen Sie es noch einmal.',
    WRONG_START_CODE: 'Dieser Code ist falsch. Fragen Sie den Fahrgast noch einmal.',
    START_CODE_LOCKED: 'Es gab zu viele falsche Codes. Bitte rufen Sie die Zentrale an.',
    NO_SHOW_TOO_EARLY: 'Bitte warten Sie noch etwas auf den Fahrgast.',
    METERED_AMOUNT_TOO_HIGH: 'Das ist viel mehr als geschätzt. Prüfen Sie den Betrag. Wenn er stimmt, rufen Sie die Zentrale an.',
    EXTRA_TOO_HIGH: 'Diese Auslagen liegen über der Grenze. Prüfen Sie sie. Wenn sie stimmen, rufen Sie die Zentrale an.',
    EXTRA_UNKNOWN: 'Diese Auslagen können nicht mehr eingegeben werden. Laden Sie die Seite neu.',
    STREET_RIDES_OFF: 'Einsteiger sind hier nicht erlaubt.',
    DRIVER_BUSY: 'Sie haben schon einen Auftrag.',
    ALREADY_PROMISED: 'Jemand anders war schneller.',
    PROMISE_OVERLAPS: 'Sie haben um diese Zeit schon eine Vorbestellung, oder zu wenig Zeit für den Weg.',
    PROMISE_TOO_LATE: 'Wir suchen gleich einen Fahrer. Bleiben Sie online, dann können Sie den Auftrag bekommen.',
    MAY_NOT_DRIVE: 'Sie dürfen im Moment nicht fahren. Sehen Sie unter Dokumente nach.',
    OFFER_EXPIRED: gone.de,
    OFFER_TAKEN: gone.de,
    OFFER_SUPERSEDED: gone.de,
    NO_OPEN_OFFER: gone.de,
    NOT_YOUR_OFFER: gone.de,
    TRIP_NOT_FOUND: over.de,
    TRIP_CHANGED: over.de,
    TRIP_TAKEN: over.de,
    TRIP_CANCELLED: over.de,
  },
);

export function driverProblem(error: unknown): string {
  const known = error instanceof ApiError ? Object.entries(t()).find(([reason]) => reason === error.reason) : undefined;
  return known?.[1] ?? problemText(error);
}
