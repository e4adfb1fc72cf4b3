/**
 * The question before an approval. It shows everything that the approval covers, as it was when the question was opened, and sends that
 * version. So what arrives meanwhile is never approved, also if the page behind has loaded it.
 */
import { useState } from 'preact/hooks';
import { ApiError, post } from '../../../../shared/src/gateway/api';
import type { Photo } from '../../../../shared/src/photos/subject';
import { photosOfDriver } from '../../../../shared/src/photos/transfer';
import { useImage } from '../../../../shared/src/photos/use-image';
import { Ask } from '../../parts/ask';
import { t, words } from '../../locale/language';
import { expiryText, looksOf, nameOf, waitingPhotos, type Driver } from './fleet';
import { fullName } from './photos/photo-names';
import { obstacleText } from './obstacle';
import { lastingObstacles } from './status';

interface Props {
  driver: Driver;
  action: string;
  today: string;
  changed: () => void;
  decided: (driver: Driver) => void;
  close: () => void;
}

export function Approval({ driver: current, action, today, changed, decided, close }: Props) {
  const [driver] = useState(current);
  const [shown, setShown] = useState<readonly string[]>([]);
  const { id, version, new_name: newName } = driver;
  const name = nameOf(driver);
  const photos = waitingPhotos(driver);
  const papers = driver.documents.filter((paper) => !paper.approved);
  const vehicles = driver.vehicles.filter((vehicle) => !vehicle.approved);
  const lasting = lastingObstacles(driver).join(' · ');
  const hasPhoto = (kind: string) => photos.some((photo) => photo.document === kind);
  const submit = async () => {
    try {
      const now = await post('/v1/operator/drivers/{id}/approve', { version }, { id });
      decided(now);
      const left = now.obstacles.map(obstacleText).join(' · ');
      return left ? t(`${name} is approved, but cannot go online yet. ${left}`, `${name} ist zugelassen, kann aber noch nicht online gehen. ${left}`) : t(`${name} is approved, and can go online.`, `${name} ist zugelassen und kann online gehen.`);
    } catch (error) {
      if (!(error instanceof ApiError) || error.reason !== 'DRIVER_CHANGED') throw error;
      return t(`Not approved: the documents of ${name} have just changed. Review the changes and approve again.`, `Nicht zugelassen: Die Dokumente von ${name} haben sich gerade geändert. Prüfen Sie, was neu ist, und lassen Sie noch einmal zu.`);
    } finally {
      changed();
    }
  };
  return (
    <Ask title={`${action}: ${name}`} action={action} submit={submit} close={close} isReady={photos.every((photo) => shown.includes(photo.id))}>
      {driver.state === 'SUSPENDED' && <p>{t('They can go online again if their documents are valid.', 'Der Fahrer kann wieder online gehen, wenn seine Dokumente gültig sind.')}</p>}
      <ul class="things">
        {newName && (
          <li>
            <b>{t('New name', 'Neuer Name')}</b> {newName.first_name} {newName.last_name}
          </li>
        )}
        {papers.map((paper) => (
          <li key={paper.kind}>
            <b>{words(paper.kind)}</b> {paper.number} {!hasPhoto(paper.kind) && <span class="badge new">{t('No photo', 'Kein Foto')}</span>}
            <small>{expiryText(paper, today)}</small>
          </li>
        ))}
        {vehicles.map((vehicle) => (
          <li key={vehicle.plate}>
            <b translate={false}>{vehicle.plate}</b> {looksOf(vehicle)}
          </li>
        ))}
      </ul>
      {photos.length > 0 && (
        <div class="approved-photos">
          {photos.map((photo) => (
            <Covered key={photo.id} driver={id} photo={photo} onShown={() => setShown((before) => [...before, photo.id])} />
          ))}
        </div>
      )}
      {lasting && <p class="driver-note">{t(`They still cannot go online afterwards. ${lasting}`, `Der Fahrer kann auch danach nicht online gehen. ${lasting}`)}</p>}
    </Ask>
  );
}

/** A photo counts as shown when the browser has drawn it. A broken file has to be rejected first. */
function Covered({ driver, photo, onShown }: { driver: string; photo: Photo; onShown: () => void }) {
  const { src, hasFailed } = useImage(photosOfDriver(driver), photo.id);
  const [isBroken, setBroken] = useState(false);
  const name = fullName(photo);
  if (hasFailed || isBroken) {
    return <p role="alert">{t(`This photo cannot be shown: ${name}. Reload it on the page, or reject it.`, `Dieses Foto kann nicht gezeigt werden: ${name}. Laden Sie es auf der Seite neu, oder lehnen Sie es ab.`)}</p>;
  }
  return <span class="photo-image">{src && <img src={src} alt={name} onLoad={onShown} onError={() => setBroken(true)} />}</span>;
}
