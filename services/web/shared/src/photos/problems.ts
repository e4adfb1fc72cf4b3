/** Texts for the errors that only photos have. */
import { ApiError } from '../gateway/api';
import { texts } from '../locale/texts';
import { UnreadablePhoto } from './prepare';

const t = texts(
  {
    unreadable: 'The browser cannot open this file as an image. Choose a JPEG, PNG or WebP file. For a PDF, take a screenshot of it.',
    OFFLINE: 'The photo was not sent because there is no connection. It will be sent when you are back online.',
    REQUEST_TIMEOUT: 'The connection is too slow for this photo. Try again where the network is better.',
    BODY_TOO_LARGE: 'This photo is too large. Choose a smaller one.',
    TOO_MANY_PHOTOS: 'There are too many photos. Delete one first.',
    PHOTO_APPROVED: 'This photo has been approved in the meantime.',
    PHOTO_NOT_FOUND: 'This photo has been replaced or deleted in the meantime.',
  },
  {
    unreadable: 'Diese Datei ist kein Bild, das der Browser öffnen kann. Wählen Sie eine JPEG-, PNG- oder WebP-Datei. Machen Sie von einem PDF ein Bildschirmfoto.',
    OFFLINE: 'Das Foto wurde nicht gesendet, weil keine Verbindung besteht. Es wird gesendet, sobald das Netz wieder da ist.',
    REQUEST_TIMEOUT: 'Die Verbindung ist für dieses Foto zu langsam. Versuchen Sie es noch einmal, wo das Netz besser ist.',
    BODY_TOO_LARGE: 'Dieses Foto ist zu groß. Wählen Sie ein kleineres.',
    TOO_MANY_PHOTOS: 'Es sind zu viele Fotos. Löschen Sie zuerst eines.',
    PHOTO_APPROVED: 'Dieses Foto wurde inzwischen zugelassen.',
    PHOTO_NOT_FOUND: 'Dieses Foto wurde inzwischen ersetzt oder gelöscht.',
  },
);

/** None for an error that every request can have. */
export function photoProblem(error: unknown): string | undefined {
  if (error instanceof UnreadablePhoto) return t().unreadable;
  if (!(error instanceof ApiError)) return undefined;
  // A browser that believes to be online gets no event with which the upload could go on.
  if (error.reason === 'OFFLINE' && navigator.onLine) return undefined;
  return Object.entries(t()).find(([reason]) => reason === error.reason)?.[1];
}
