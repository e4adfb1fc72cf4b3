/** Sends and gets the files of photos. `api.ts` has only JSON, and `fetch` does not report the progress of an upload. */
import { ApiError } from '../gateway/api';
import { inCell } from '../gateway/cell';
import { sessionEnded, token } from '../gateway/session';
import type { Subject } from './subject';

/** After this time without any progress, the connection counts as lost. Browsers notice that only after minutes. */
const SILENCE_MS = 45_000;

export const OWN_PHOTOS = '/v1/driver/photos';

export function photosOfDriver(id: string): string {
  return '/v1/operator/drivers/{id}/photos'.replace('{id}', encodeURIComponent(id));
}

export interface Sending {
  subject: Subject;
  file: Blob;
  /** The same for each attempt, so that a photo whose answer was lost is stored once. */
  key: string;
  /** Gets the share that has been sent, from 0 to 1. */
  progress: (share: number) => void;
}

/** Uploads a photo to `OWN_PHOTOS` or `photosOfDriver`, and returns the driver. */
export async function sendPhoto<Driver>(path: string, { subject, file, key, progress }: Sending): Promise<Driver> {
  const query = new URLSearchParams({ subject: subject.subject });
  if (subject.document) query.set('document', subject.document);
  if (subject.plate) query.set('plate', subject.plate);
  const request = opened('POST', `${path}?${query}`);
  request.setRequestHeader('idempotency-key', key);
  request.upload.addEventListener('progress', (event) => progress(event.loaded / (event.total || file.size)));
  return JSON.parse(await (await answerOf(request, file)).text()) as Driver;
}

/** An `<img>` could not send the token. */
export function getPhoto(path: string, id: string): Promise<Blob> {
  return answerOf(opened('GET', `${path}?photo=${id}`), null);
}

function opened(method: string, url: string): XMLHttpRequest {
  const request = new XMLHttpRequest();
  request.open(method, inCell(url));
  request.responseType = 'blob';
  request.setRequestHeader('x-hexcab', '1');
  if (token.value) request.setRequestHeader('authorization', `Bearer ${token.value}`);
  return request;
}

async function answerOf(request: XMLHttpRequest, body: Blob | null): Promise<Blob> {
  let timer = 0;
  const waitAgain = () => {
    clearTimeout(timer);
    timer = window.setTimeout(() => request.abort(), SILENCE_MS);
  };
  request.addEventListener('progress', waitAgain);
  if (body) request.upload.addEventListener('progress', waitAgain);
  await new Promise((ended) => {
    request.addEventListener('loadend', ended);
    waitAgain();
    request.send(body);
  });
  clearTimeout(timer);
  const { status } = request;
  const answer = (request.response as Blob | null) ?? new Blob();
  if (status === 200) return answer;
  if (status === 0) throw new ApiError(0, 'OFFLINE', 'The gateway does not answer. Check the connection and try again.');
  if (status === 401) sessionEnded();
  // A proxy answers with a page instead.
  const problem = (await new Response(answer).json().catch(() => ({}))) as { reason?: string; detail?: string };
  throw new ApiError(status, problem.reason ?? (status === 413 ? 'BODY_TOO_LARGE' : 'UNKNOWN'), problem.detail ?? request.statusText);
}
