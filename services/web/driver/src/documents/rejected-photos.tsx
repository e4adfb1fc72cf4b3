/** Tells a driver outside of their papers that the office needs another photo. */
import { texts } from '../../../shared/src/locale/texts';
import { profile } from './profile';

const t = texts({ rejected: 'The office needs another photo from you.' }, { rejected: 'Die Zentrale braucht ein anderes Foto von Ihnen.' });

export function RejectedPhotos() {
  // A profile from the storage of the browser can lack this field.
  const isRejected = (profile.value?.photos ?? []).some((photo) => photo.state === 'REJECTED');
  return isRejected ? (
    <p role="status">
      <a href="/drive/papers">{t().rejected}</a>
    </p>
  ) : null;
}
