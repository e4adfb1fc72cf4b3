/** A place for one photo in the driver's papers: its picture and state, and a sheet to take, choose or delete it. */
import { useState } from 'preact/hooks';
import { remove } from '../../../shared/src/gateway/api';
import { useModal } from '../../../shared/src/page/modal';
import { CameraIcon } from '../../../shared/src/photos/camera-icon';
import { FileButton } from '../../../shared/src/photos/file-button';
import { photoProblem } from '../../../shared/src/photos/problems';
import { photosOf, type Photo, type Subject } from '../../../shared/src/photos/subject';
import { OWN_PHOTOS } from '../../../shared/src/photos/transfer';
import { dropUpload, upload, uploadOf, type Upload } from '../../../shared/src/photos/uploads';
import { useImage } from '../../../shared/src/photos/use-image';
import { locale, texts } from '../../../shared/src/locale/texts';
import { documentName } from './obstacles';
import { driverProblem } from '../problems';
import { loadProfile, profile, setProfile, type Profile } from './profile';
import { useAction } from '../parts/use-action';
import './photo-field.css';

const t = texts(
  {
    FACE: 'Your face',
    DOCUMENT_FRONT: 'Front',
    DOCUMENT_BACK: 'Back side',
    VEHICLE: 'Vehicle',
    FACETip: 'Look into the camera, in good light and without sunglasses.',
    DOCUMENT_FRONTTip: 'Lay it flat. All four corners must be visible, and the text must be sharp.',
    DOCUMENT_BACKTip: 'Only needed if there is text on the back.',
    VEHICLETip: 'Show the whole vehicle from the front, so that its plate can be read.',
    add: 'Add a photo',
    WAITING: 'Awaiting approval',
    APPROVED: 'Approved',
    REJECTED: 'Rejected',
    rejected: (reason: string) => `The office needs another photo: ${reason}`,
    sending: 'Sending…',
    notSent: 'Not sent',
    again: 'Try again',
    discard: 'Discard',
    take: 'Take a photo',
    choose: 'Choose a file',
    remove: 'Delete the photo',
    close: 'Close',
    private: 'Only you and the office see this photo.',
    keptUntil: (day: string) => `It will be deleted on ${day}.`,
  },
  {
    FACE: 'Ihr Gesicht',
    DOCUMENT_FRONT: 'Vorderseite',
    DOCUMENT_BACK: 'Rückseite',
    VEHICLE: 'Fahrzeug',
    FACETip: 'Sehen Sie in die Kamera, bei gutem Licht und ohne Sonnenbrille.',
    DOCUMENT_FRONTTip: 'Legen Sie es auf einen Tisch. Alle vier Ecken müssen im Bild sein, und die Schrift muss scharf sein.',
    DOCUMENT_BACKTip: 'Das ist nur nötig, wenn auf der Rückseite etwas steht.',
    VEHICLETip: 'Zeigen Sie das ganze Fahrzeug von vorn, sodass das Kennzeichen lesbar ist.',
    add: 'Foto hinzufügen',
    WAITING: 'Wird geprüft',
    APPROVED: 'Zugelassen',
    REJECTED: 'Abgelehnt',
    rejected: (reason) => `Die Zentrale braucht ein anderes Foto: ${reason}`,
    sending: 'Wird gesendet …',
    notSent: 'Nicht gesendet',
    again: 'Noch einmal versuchen',
    discard: 'Verwerfen',
    take: 'Foto aufnehmen',
    choose: 'Datei wählen',
    remove: 'Foto löschen',
    close: 'Schließen',
    private: 'Nur Sie und die Zentrale sehen dieses Foto.',
    keptUntil: (day) => `Es wird am ${day} gelöscht.`,
  },
);

export function PhotoFields({ subjects }: { subjects: readonly Subject[] }) {
  return (
    <div class="photo-fields">
      {subjects.map((subject) => (
        <PhotoField key={subject.subject} subject={subject} />
      ))}
    </div>
  );
}

/** The document or vehicle. */
function ownerOf({ document, plate }: Subject): string | undefined {
  return document ? documentName(document) : (plate ?? undefined);
}

function stateOf(photo: Photo | undefined, sent: Upload | undefined): [tone: string, text: string] {
  if (sent) return sent.step === 'sending' ? ['SENDING', t().sending] : ['REJECTED', t().notSent];
  return photo ? [photo.state, t()[photo.state]] : ['NONE', t().add];
}

function PhotoField({ subject }: { subject: Subject }) {
  const [isOpen, setOpen] = useState(false);
  const [photo] = photosOf(profile.value?.photos ?? [], subject);
  const sent = uploadOf(OWN_PHOTOS, subject);
  const stored = useImage(OWN_PHOTOS, photo?.id);
  const src = sent?.preview ?? stored.src;
  const [tone, state] = stateOf(photo, sent);
  const open = () => {
    if (stored.hasFailed) stored.reload();
    // Two uploads of one subject could arrive in either order.
    if (sent?.step !== 'sending') setOpen(true);
  };
  return (
    <>
      <button class="photo-field" data-tone={tone} aria-disabled={sent?.step === 'sending'} onClick={open}>
        <span class="photo-frame">
          {src ? <img src={src} alt="" /> : <CameraIcon />}
          {sent?.step === 'sending' && <progress value={sent.share} aria-hidden="true" />}
        </span>
        <span class="unseen">{ownerOf(subject)}</span> <b>{t()[subject.subject]}</b> <small aria-live="polite">{state}</small>
      </button>
      {sent?.step === 'failed' && (
        <div class="photo-problem">
          <p role="alert">{photoProblem(sent.error) ?? driverProblem(sent.error)}</p>
          {sent.again && <button onClick={sent.again}>{t().again}</button>}
          <button class="quiet" onClick={() => dropUpload(OWN_PHOTOS, subject)}>
            {t().discard}
          </button>
        </div>
      )}
      {!sent && photo?.rejection_reason && (
        <p class="photo-problem" role="alert">
          {t().rejected(photo.rejection_reason)}
        </p>
      )}
      {isOpen && <PhotoSheet subject={subject} photo={photo} src={stored.src} close={() => setOpen(false)} />}
    </>
  );
}

function PhotoSheet({ subject, photo, src, close }: { subject: Subject; photo: Photo | undefined; src: string | undefined; close: () => void }) {
  const dialog = useModal();
  const { isBusy, problem, run } = useAction();
  const title = [ownerOf(subject), t()[subject.subject]].filter(Boolean).join(' · ');
  // Computers ignore the wish for a camera, and would show two buttons that do the same.
  const hasCamera = matchMedia('(pointer: coarse)').matches;
  const send = (file: File) => {
    void upload<Profile>(OWN_PHOTOS, subject, file, (known) => known.version >= (profile.peek()?.version ?? 0) && setProfile(known));
    close();
  };
  const removeIt = (id: string) =>
    run(async () => {
      await remove('/v1/driver/photos', { query: { photo: id } }).finally(loadProfile);
      close();
    });
  const keptUntil = photo?.state !== 'WAITING' && photo?.kept_until;
  return (
    <dialog class="photo-sheet" ref={dialog} aria-label={title} onClose={close}>
      <h2>{title}</h2>
      {src && <img src={src} alt={title} />}
      <p>{t()[`${subject.subject}Tip`]}</p>
      <p class="hint">
        {t().private} {keptUntil && t().keptUntil(new Date(keptUntil).toLocaleDateString(locale(), { dateStyle: 'long' }))}
      </p>
      {problem && <p role="alert">{problem}</p>}
      {hasCamera && (
        <FileButton class="main" camera={subject.subject === 'FACE' ? 'user' : 'environment'} chosen={send}>
          {t().take}
        </FileButton>
      )}
      <FileButton class={hasCamera ? '' : 'main'} chosen={send}>
        {t().choose}
      </FileButton>
      {photo && photo.state !== 'APPROVED' && (
        <button disabled={isBusy} onClick={() => removeIt(photo.id)}>
          {t().remove}
        </button>
      )}
      <button class="quiet" onClick={close}>
        {t().close}
      </button>
    </dialog>
  );
}
