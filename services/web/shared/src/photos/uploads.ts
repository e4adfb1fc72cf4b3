/**
 * The uploads that are on their way or have failed. They are kept outside of the pages, because a request can cover the page of a driver at
 * any time. One that has failed for lack of a network goes on by itself when the network is back.
 */
import { signal } from '@preact/signals';
import { ApiError } from '../gateway/api';
import { preparePhoto } from './prepare';
import { subjectKey, type Subject } from './subject';
import { sendPhoto } from './transfer';

export type Upload =
  | { step: 'sending'; share: number; preview: string | undefined }
  /** `again` is missing if the same file would fail again. */
  | { step: 'failed'; error: unknown; preview: string | undefined; again: (() => void) | undefined };

const uploads = signal<Readonly<Record<string, Upload | undefined>>>({});

const keyOf = (path: string, subject: Subject) => `${path} ${subjectKey(subject)}`;

export function uploadOf(path: string, subject: Subject): Upload | undefined {
  return uploads.value[keyOf(path, subject)];
}

/** Forgets an upload that has failed. */
export function dropUpload(path: string, subject: Subject): void {
  const preview = uploads.peek()[keyOf(path, subject)]?.preview;
  if (preview) URL.revokeObjectURL(preview);
  uploads.value = { ...uploads.peek(), [keyOf(path, subject)]: undefined };
}

/** Prepares and sends a file. `stored` gets the driver with the new photo. */
export async function upload<Driver>(path: string, subject: Subject, chosen: Blob, stored: (driver: Driver) => void): Promise<void> {
  const show = (state: Upload) => (uploads.value = { ...uploads.peek(), [keyOf(path, subject)]: state });
  dropUpload(path, subject);
  show({ step: 'sending', share: 0, preview: undefined });
  const file = await preparePhoto(chosen).catch((error: unknown) => void show({ step: 'failed', error, preview: undefined, again: undefined }));
  if (!file) return;
  const preview = URL.createObjectURL(file);
  const key = crypto.randomUUID();
  const progress = (share: number) => show({ step: 'sending', share, preview });
  const send = () => {
    progress(0);
    sendPhoto<Driver>(path, { subject, file, key, progress }).then(
      (driver) => {
        stored(driver);
        dropUpload(path, subject);
      },
      (error: unknown) => {
        const canPass = error instanceof ApiError && (error.isOpen || error.status === 408);
        show({ step: 'failed', error, preview, again: canPass ? send : undefined });
      },
    );
  };
  send();
}

addEventListener('online', () => {
  for (const one of Object.values(uploads.peek())) if (one?.step === 'failed') one.again?.();
});
