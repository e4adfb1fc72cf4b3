/** A photo as large as the window allows, beside what the driver has typed. Arrow keys lead through all photos of the driver. */
import { useState } from 'preact/hooks';
import { post, remove } from '../../../../../shared/src/gateway/api';
import { useModal } from '../../../../../shared/src/page/modal';
import { FileButton } from '../../../../../shared/src/photos/file-button';
import { plateKey, type Photo, type Subject } from '../../../../../shared/src/photos/subject';
import { photosOfDriver } from '../../../../../shared/src/photos/transfer';
import { useImage } from '../../../../../shared/src/photos/use-image';
import { isOfHouse, may } from '../../fleets/me';
import { Icon } from '../../../parts/icon';
import { Ask, textOf } from '../../../parts/ask';
import { Row } from '../../../parts/row';
import { t } from '../../../locale/language';
import { expiryLevel, expiryText, inWords, looksOf, nameOf, type Driver } from '../fleet';
import { fullName } from './photo-names';

/** The order of the page: the face, the papers, the vehicles. */
const placeOf = ({ subject, document, plate }: Photo) => (document ? `1 ${document} ${subject === 'DOCUMENT_FRONT' ? 0 : 1}` : plate ? `2 ${plateKey(plate)}` : '0');

const USUAL_REASONS = [
  t('The photo is blurred or too dark.', 'Das Foto ist unscharf oder zu dunkel.'),
  t('Part of it is cut off.', 'Ein Teil ist abgeschnitten.'),
  t('It does not match the details you entered.', 'Es passt nicht zu Ihren Angaben.'),
  t('It shows something else.', 'Es zeigt etwas anderes.'),
];

export function PhotoState({ photo }: { photo: Photo }) {
  if (photo.state === 'APPROVED') return null;
  return photo.state === 'WAITING' ? <span class="badge new">{t('New', 'Neu')}</span> : <span class="badge bad">{t('Rejected', 'Abgelehnt')}</span>;
}

interface Props {
  driver: Driver;
  /** The id of the photo that was opened. */
  first: string;
  today: string;
  replace: (subject: Subject, file: File) => void;
  changed: () => void;
  close: () => void;
}

export function PhotoViewer({ driver, first, today, replace, changed, close }: Props) {
  const dialog = useModal();
  const [view, setView] = useState({ id: first, turns: 0, isZoomed: false });
  const [asked, setAsked] = useState<'reject' | 'delete'>();
  const photos = driver.photos.toSorted((a, b) => placeOf(a).localeCompare(placeOf(b)));
  const at = photos.findIndex((one) => one.id === view.id);
  const photo = photos[at];
  const { src, hasFailed, reload } = useImage(photosOfDriver(driver.id), photo?.id);
  const go = (step: number) => setView({ id: photos.at((at + step) % photos.length)?.id ?? first, turns: 0, isZoomed: false });
  const turn = () => setView({ ...view, turns: (view.turns + 1) % 4, isZoomed: false });
  const zoom = () => setView({ ...view, turns: 0, isZoomed: !view.isZoomed });
  const onKeyDown = (event: KeyboardEvent) => {
    if (asked || event.ctrlKey || event.metaKey || event.altKey) return;
    // An enlarged photo is moved with the arrow keys.
    const steps = view.isZoomed ? {} : { ArrowLeft: () => go(-1), ArrowRight: () => go(1) };
    const actions: Record<string, (() => void) | undefined> = { ...steps, r: turn, z: zoom };
    const action = actions[event.key];
    if (!action) return;
    event.preventDefault();
    event.stopPropagation();
    action();
  };
  const name = photo ? fullName(photo) : t('This photo has been replaced or deleted', 'Dieses Foto wurde ersetzt oder gelöscht');
  const replaceIt = (file: File) => {
    if (photo) replace(photo, file);
    close();
  };
  return (
    <>
      {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-element-interactions */}
      <dialog class="photo-viewer" ref={dialog} aria-label={t(`Photos of ${nameOf(driver)}`, `Fotos von ${nameOf(driver)}`)} onClose={close} onKeyDown={onKeyDown}>
        <div class="photo-stage" data-zoomed={view.isZoomed} data-turns={view.turns}>
          <button disabled={!photo} aria-label={hasFailed ? undefined : t('Full size', 'Volle Größe')} aria-pressed={view.isZoomed} onClick={hasFailed ? reload : zoom}>
            {src && <img src={src} alt={name} />}
            {hasFailed && t('Failed to load. Try again', 'Nicht geladen. Noch einmal versuchen')}
          </button>
        </div>
        <div class="photo-side">
          <div class="photo-steps">
            <button class="icon" aria-label={t('Previous photo', 'Vorheriges Foto')} disabled={photos.length < 2} onClick={() => go(-1)}>
              <Icon name="before" />
            </button>
            <button class="icon" aria-label={t('Next photo', 'Nächstes Foto')} disabled={photos.length < 2} onClick={() => go(1)}>
              <Icon name="after" />
            </button>
            <span class="hint">{photo && t(`${at + 1} of ${photos.length}`, `${at + 1} von ${photos.length}`)}</span>
            <button class="quiet icon" aria-label={t('Close', 'Schließen')} onClick={close}>
              <Icon name="close" />
            </button>
          </div>
          <h2 aria-live="polite">
            {name} {photo && <PhotoState photo={photo} />}
          </h2>
          {photo && <Facts driver={driver} photo={photo} today={today} />}
          {photo && (
            <p class="photo-actions">
              <button onClick={turn}>{t('Rotate', 'Drehen')}</button>
              {may('drivers:write') && photo.state === 'WAITING' && <button onClick={() => setAsked('reject')}>{t('Reject…', 'Ablehnen…')}</button>}
              {may('drivers:write') && <FileButton chosen={replaceIt}>{t('Replace…', 'Ersetzen…')}</FileButton>}
              {may('drivers:write') && isOfHouse() && <button onClick={() => setAsked('delete')}>{t('Delete…', 'Löschen…')}</button>}
            </p>
          )}
          <p class="hint photo-keys">{t('Keys: ← → other photos, R rotate, Z full size', 'Tasten: ← → andere Fotos, R drehen, Z volle Größe')}</p>
        </div>
      </dialog>
      {photo && asked === 'reject' && <RejectPhoto driver={driver} photo={photo} changed={changed} close={() => setAsked(undefined)} />}
      {photo && asked === 'delete' && <DeletePhoto driver={driver} photo={photo} changed={changed} deleted={close} close={() => setAsked(undefined)} />}
    </>
  );
}

/** What the photo has to prove. An approved photo belongs to the approved paper, and a new one to its successor. */
function Facts({ driver, photo, today }: { driver: Driver; photo: Photo; today: string }) {
  const fitting = <T extends { approved: boolean }>(all: T[]) => all.find((one) => one.approved === (photo.state === 'APPROVED')) ?? all[0];
  const paper = fitting(driver.documents.filter((one) => one.kind === photo.document));
  const vehicle = fitting(driver.vehicles.filter((one) => plateKey(one.plate) === plateKey(photo.plate ?? '')));
  const { new_name: newName } = driver;
  return (
    <>
      <dl class="photo-facts" translate={false}>
        {!vehicle && <Row name={t('Name', 'Name')}>{nameOf(driver)}</Row>}
        {!vehicle && newName && <Row name={t('New name', 'Neuer Name')}>{`${newName.first_name} ${newName.last_name ?? ''}`}</Row>}
        {paper && <Row name={t('Number', 'Nummer')}>{paper.number}</Row>}
        {paper && (
          <Row name={t('Validity', 'Gültigkeit')}>
            <span data-level={expiryLevel(paper, today)}>{paper.expires_on ? inWords(paper.expires_on) : expiryText(paper, today)}</span>
          </Row>
        )}
        {vehicle && <Row name={t('Plate', 'Kennzeichen')}>{vehicle.plate}</Row>}
        {vehicle && <Row name={t('Vehicle', 'Fahrzeug')}>{looksOf(vehicle)}</Row>}
        {photo.rejection_reason && <Row name={t('Reason for rejection', 'Grund der Ablehnung')}>{photo.rejection_reason}</Row>}
      </dl>
      <p class="hint">
        {photo.created_at && t(`Uploaded on ${inWords(photo.created_at)}.`, `Hochgeladen am ${inWords(photo.created_at)}.`)}{' '}
        {photo.state !== 'WAITING' && photo.kept_until && t(`It will be deleted on ${inWords(photo.kept_until)}.`, `Es wird am ${inWords(photo.kept_until)} gelöscht.`)}
      </p>
    </>
  );
}

interface AskProps {
  driver: Driver;
  photo: Photo;
  changed: () => void;
  close: () => void;
}

function RejectPhoto({ driver, photo, changed, close }: AskProps) {
  const [reason, setReason] = useState('');
  const submit = async (fields: FormData) => {
    await post('/v1/operator/drivers/{id}/photos/reject', { photo: photo.id, reason: textOf(fields, 'reason') }, { id: driver.id }).finally(changed);
    return t('The photo is rejected. The app asks the driver for another one.', 'Das Foto ist abgelehnt. Die App bittet den Fahrer um ein anderes.');
  };
  return (
    <Ask title={t(`Reject the photo: ${fullName(photo)}`, `Foto ablehnen: ${fullName(photo)}`)} action={t('Reject', 'Ablehnen')} submit={submit} close={close}>
      <p class="usual-reasons">
        {USUAL_REASONS.map((usual) => (
          <button key={usual} type="button" aria-pressed={usual === reason} onClick={() => setReason(usual)}>
            {usual}
          </button>
        ))}
      </p>
      <label>
        {t('Reason', 'Grund')}
        <input name="reason" required maxLength={200} autocomplete="off" value={reason} onInput={(event) => setReason(event.currentTarget.value)} />
        <small class="hint">{t('Shown to the driver.', 'Der Fahrer sieht ihn.')}</small>
      </label>
    </Ask>
  );
}

function DeletePhoto({ driver, photo, changed, deleted, close }: AskProps & { deleted: () => void }) {
  const submit = async () => {
    await remove('/v1/operator/drivers/{id}/photos', { id: driver.id, query: { photo: photo.id } }).finally(changed);
    deleted();
    return t('The photo is deleted.', 'Das Foto ist gelöscht.');
  };
  return (
    <Ask title={t(`Delete the photo: ${fullName(photo)}`, `Foto löschen: ${fullName(photo)}`)} action={t('Delete', 'Löschen')} submit={submit} close={close}>
      <p>{t('This cannot be undone. Existing approvals are not affected.', 'Das kann nicht rückgängig gemacht werden. Was zugelassen ist, bleibt zugelassen.')}</p>
    </Ask>
  );
}
