/** The words for what a photo shows. */
import type { Subject } from '../../../../../shared/src/photos/subject';
import { t, words } from '../../../locale/language';

const SHORT = {
  FACE: t('Face', 'Gesicht'),
  DOCUMENT_FRONT: t('Front', 'Vorderseite'),
  DOCUMENT_BACK: t('Back side', 'Rückseite'),
  VEHICLE: t('Vehicle', 'Fahrzeug'),
};

/** Beside its paper or vehicle: `Front`. */
export const shortName = ({ subject }: Subject) => SHORT[subject];

/** By itself: `Driving licence · Front`. */
export function fullName(subject: Subject): string {
  return [subject.document && words(subject.document), shortName(subject), subject.plate].filter(Boolean).join(' · ');
}
