/** The photos beside a paper, a vehicle or a name, and the places where an operator adds one for the driver. */
import { useState } from 'preact/hooks';
import { CameraIcon } from '../../../../../shared/src/photos/camera-icon';
import { FileButton } from '../../../../../shared/src/photos/file-button';
import { photoProblem } from '../../../../../shared/src/photos/problems';
import { photosOf, type Photo, type Subject } from '../../../../../shared/src/photos/subject';
import { photosOfDriver } from '../../../../../shared/src/photos/transfer';
import { dropUpload, upload, uploadOf } from '../../../../../shared/src/photos/uploads';
import { useImage } from '../../../../../shared/src/photos/use-image';
import { may } from '../../fleets/me';
import { say } from '../../../parts/notice';
import { t } from '../../../locale/language';
import { problemText } from '../../../locale/problems';
import type { Driver } from '../fleet';
import { fullName, shortName } from './photo-names';
import { PhotoState, PhotoViewer } from './photo-viewer';
import { approveOwnChange } from '../submit';
import './photos.css';

interface Props {
  driver: Driver;
  subjects: readonly Subject[];
  /** The present day in the city. */
  today: string;
  changed: () => void;
}

export function Photos({ driver, subjects, today, changed }: Props) {
  const [opened, setOpened] = useState<string>();
  const path = photosOfDriver(driver.id);
  const add = (subject: Subject, file: File) =>
    void upload<Driver>(path, subject, file, (now) => {
      approveOwnChange(driver, now)
        .then(say, (error: unknown) => say(problemText(error)))
        .finally(changed);
    });
  const placesOf = (subject: Subject) => {
    const photos = photosOf(driver.photos, subject);
    const name = fullName(subject);
    if (uploadOf(path, subject)) return <Sending key={name} path={path} subject={subject} />;
    if (photos.length > 0) return photos.map((photo) => <Thumbnail key={photo.id} path={path} photo={photo} open={() => setOpened(photo.id)} />);
    if (!may('drivers:write')) return null;
    return (
      <FileButton key={name} class="photo-missing" label={t(`Add a photo: ${name}`, `Foto hinzufügen: ${name}`)} chosen={(file) => add(subject, file)}>
        <CameraIcon /> {shortName(subject)}
      </FileButton>
    );
  };
  return (
    <div class="photos">
      {subjects.map(placesOf)}
      {opened && <PhotoViewer driver={driver} first={opened} today={today} replace={add} changed={changed} close={() => setOpened(undefined)} />}
    </div>
  );
}

function Thumbnail({ path, photo, open }: { path: string; photo: Photo; open: () => void }) {
  const { src, hasFailed, reload } = useImage(path, photo.id);
  const name = fullName(photo);
  return (
    <figure class="photo" data-state={photo.state}>
      <button class="photo-image" aria-label={hasFailed ? undefined : t(`Enlarge: ${name}`, `Vergrößern: ${name}`)} onClick={hasFailed ? reload : open}>
        {src && <img src={src} alt="" />}
        {hasFailed && t('Failed to load. Try again', 'Nicht geladen. Noch einmal versuchen')}
      </button>
      <figcaption>
        {shortName(photo)} <PhotoState photo={photo} />
      </figcaption>
    </figure>
  );
}

function Sending({ path, subject }: { path: string; subject: Subject }) {
  const sent = uploadOf(path, subject);
  if (sent?.step === 'failed') {
    return (
      <div class="photo-failed">
        <p role="alert">{photoProblem(sent.error) ?? problemText(sent.error)}</p>
        {sent.again && <button onClick={sent.again}>{t('Try again', 'Noch einmal versuchen')}</button>}
        <button class="quiet" onClick={() => dropUpload(path, subject)}>
          {t('Discard', 'Verwerfen')}
        </button>
      </div>
    );
  }
  return (
    <figure class="photo" data-state="SENDING">
      <span class="photo-image">
        {sent?.preview && <img src={sent.preview} alt="" />}
        <progress value={sent?.share} aria-label={t('Uploading the photo', 'Foto wird gesendet')} />
      </span>
      <figcaption>{shortName(subject)}</figcaption>
    </figure>
  );
}
