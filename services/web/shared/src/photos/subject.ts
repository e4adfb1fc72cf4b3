/** What a driver's photo shows, and which of their photos show the same thing. */
import type { Schemas } from '../gateway/api';

export type Photo = Schemas['PhotoView'];

/** The query of an upload. */
export interface Subject {
  subject: Photo['subject'];
  document?: string | null;
  plate?: string | null;
}

export const FACE: Subject = { subject: 'FACE' };

export function sidesOf(document: string): [front: Subject, back: Subject] {
  return [
    { subject: 'DOCUMENT_FRONT', document },
    { subject: 'DOCUMENT_BACK', document },
  ];
}

/** People write the same plate with or without spaces and dashes. */
export function plateKey(plate: string): string {
  return plate.replace(/[^\p{L}\p{N}]/gu, '').toUpperCase();
}

export function subjectKey({ subject, document, plate }: Subject): string {
  return `${subject} ${document ?? ''} ${plateKey(plate ?? '')}`;
}

/** The photos of a subject, the newest first: at most one that waits or was rejected, and an approved one. */
export function photosOf(photos: readonly Photo[], subject: Subject): Photo[] {
  return photos.filter((photo) => subjectKey(photo) === subjectKey(subject)).toReversed();
}
