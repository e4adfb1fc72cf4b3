/** Calls the gateway's REST API. The types come from its OpenAPI document. */
import type { components, paths } from '../../generated/api';
import { printable } from '../locale/printable';
import { inCell } from './cell';
import { watchRequest } from './gateway-alive';
import { sessionEnded, token } from './session';

export type Schemas = components['schemas'];

type Answer<S, O> = O extends { responses: Record<S & PropertyKey, { content: { 'application/json': infer T } }> } ? T : never;
type Result<O> = Answer<200, O> | Answer<201, O>;
type Body<O> = O extends { requestBody: { content: { 'application/json': infer T } } } ? T : undefined;
export type Posted<P extends With<'post'>> = Body<paths[P]['post']>;
type With<M extends 'get' | 'post' | 'put' | 'delete'> = {
  [P in keyof paths]: paths[P] extends Record<M, { responses: unknown }> ? P : never;
}[keyof paths];

interface Options {
  /** Replaces `{id}` in the path. */
  id?: string;
  query?: Record<string, string | undefined>;
  signal?: AbortSignal;
  /** The cell that answers, instead of the page's. */
  cell?: string;
  /** The idempotency key of a request that is repeated across reloads. */
  key?: string;
}

/**
 * Requests whose result is unknown, with their idempotency keys. The person is told to try again, and then the gateway must not
 * book or refund a second time. So the same request has the same key.
 */
const unknown = new Map<string, { key: string; since: number; subject: string | undefined }>();
const UNKNOWN_MAX = 20;
/** After this time, the same request is a new wish. */
const RETRY_MS = 10 * 60_000;
/**
 * What is often missing, with the reason of its 404. The gateway is asked to answer 204 instead, because browsers log every 404 as an
 * error. Callers get the 404 as usual.
 */
const OFTEN_MISSING: Partial<Record<string, string>> = {
  '/v1/driver/payout-account': 'PAYOUT_ACCOUNT_NOT_FOUND',
  '/v1/operator/drivers/{id}/payout-account': 'PAYOUT_ACCOUNT_NOT_FOUND',
  '/v1/operator/trips/{id}/decision': 'NOT_FOUND',
  '/v1/trips/{id}/receipt': 'RECEIPT_NOT_FOUND',
} satisfies Partial<Record<With<'get'>, string>>;

/** These only read. They are a POST, so that no name or phone number gets into an address. */
const SEARCH = /\/(search|find|trip-search|trip-totals)$/;

/** Every cell answers these. If the page's cell is down or gone, another one does, so that a person can choose another city. */
const COMMON = /^\/v1\/(operator\/)?(cities|sessions|sign-in)/;

function keyOf(request: string): string {
  const before = unknown.get(request);
  return before && performance.now() - before.since < RETRY_MS ? before.key : crypto.randomUUID();
}

function keepKey(request: string, key: string, subject: string | undefined): void {
  unknown.delete(request);
  unknown.set(request, { key, since: performance.now(), subject });
  const [oldest] = unknown.keys();
  if (unknown.size > UNKNOWN_MAX) unknown.delete(oldest!);
}

/**
 * What a request changes, such as the driver's profile. Another change of it can take the first one back, and then the same request is a
 * new wish: a driver chooses their first car again. None for a request that adds a booking, a payment or a message, which must not be
 * there twice.
 */
function subjectOf(method: string, path: string): string | undefined {
  const [subject, action] = path.split('/{id}');
  if (action !== undefined) return /\/(messages|conversation|call|payments|refund|tip)$/.test(action) ? undefined : subject;
  const isAdded = method === 'POST' && !path.endsWith('/profile');
  return isAdded ? undefined : path.slice(0, path.lastIndexOf('/'));
}

function forgetChangesOf(subject: string | undefined): void {
  for (const [request, one] of unknown) if (subject && one.subject === subject) unknown.delete(request);
}

/** An error of the API. Programs can rely on `reason`; the message is for people. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly reason: string,
    message: string,
    /** 0 if the response names no time to try again. */
    readonly retryAfterS = 0,
  ) {
    super(message);
  }

  /**
   * Whether the same request can still have an effect, or already had it. Above the rate limit, the gateway does not look at a request, so
   * it says nothing about an earlier one whose answer was lost.
   */
  get isOpen(): boolean {
    return this.status === 0 || this.status >= 500 || this.reason === 'REQUEST_IN_FLIGHT' || this.reason === 'RATE_LIMITED';
  }
}

export function get<P extends With<'get'>>(path: P, options: Options = {}): Promise<Result<paths[P]['get']>> {
  return call('GET', path, options);
}

export function post<P extends With<'post'>>(
  path: P,
  body: Body<paths[P]['post']>,
  options: Options = {},
): Promise<Result<paths[P]['post']>> {
  return call('POST', path, options, body);
}

export function put<P extends With<'put'>>(path: P, body: Body<paths[P]['put']>, options: Options = {}): Promise<Result<paths[P]['put']>> {
  return call('PUT', path, options, body);
}

export function remove(path: With<'delete'>, options: Options = {}): Promise<void> {
  return call('DELETE', path, options);
}

/** Sends a file as the body. It has no idempotency key, so the route must be safe to repeat. */
export function upload<P extends With<'post'>>(path: P, file: Blob, options: Options = {}): Promise<Result<paths[P]['post']>> {
  return call('POST', path, options, file);
}

/** Ends the session of this browser. Fails if the gateway does not answer, because only it can remove the cookie. */
export async function signOut(): Promise<void> {
  await remove('/v1/sessions/current').catch((error: ApiError) => {
    const isOver = error.status >= 400 && error.status < 500;
    if (!isOver && !token.value) throw error;
  });
  sessionEnded();
}

/**
 * Whether an app can connect again when the gateway has closed its WebSocket with `TOKEN_EXPIRED`. A token is of no more use. The login of
 * a cookie expires after a day, but its session can go on, so this asks for it.
 */
export function canConnectAgain(): boolean {
  if (token.value) {
    sessionEnded();
    return false;
  }
  get('/v1/sessions/current').catch((error: ApiError) => {
    // The gateway knows the cookie for some time after the end of its session.
    if (error.status === 404) sessionEnded();
  });
  return true;
}

/** Gets a file, and saves it as the browser does with a link. A link itself could not send the token. */
export async function download(method: 'GET' | 'POST', path: With<'get'> | With<'post'>, fallbackName: string, options: Options = {}): Promise<void> {
  const response = await send(method, path, { ...options, isFile: true });
  const name = /filename="([^"]+)"/.exec(response.headers.get('content-disposition') ?? '')?.[1] ?? fallbackName;
  saveFile(await response.blob(), name);
}

/** Saves a file as the browser does with a link. */
export function saveFile(content: Blob, name: string): void {
  const url = URL.createObjectURL(content);
  const link = Object.assign(document.createElement('a'), { href: url, download: name });
  link.click();
  URL.revokeObjectURL(url);
}

async function call<T>(method: string, path: string, options: Options, body?: unknown): Promise<T> {
  const response = await send(method, path, options, body).catch((error: ApiError) => {
    const isCellDown = error.status === 0 || error.status > 500 || error.reason === 'CELL_UNKNOWN';
    if (!isCellDown || !COMMON.test(path) || inCell(path) === path) throw error;
    return send(method, path, { ...options, cell: '' }, body);
  });
  return (response.status === 204 ? undefined : JSON.parse(printable(await response.text()))) as T;
}

/** Sends a request. The response is a success; everything else is an error. */
async function send(method: string, path: string, options: Options & { isFile?: boolean }, body?: unknown): Promise<Response> {
  const filled = path.replace('{id}', encodeURIComponent(options.id ?? ''));
  const url = new URL(inCell(filled, options.cell), location.origin);
  for (const [name, value] of Object.entries(options.query ?? {})) {
    if (value) url.searchParams.set(name, value);
  }
  // Pages of other websites cannot send this header.
  const headers = new Headers({ 'x-hexcab': '1' });
  if (token.value) headers.set('authorization', `Bearer ${token.value}`);
  const late = new AbortController();
  const signal = options.signal ? AbortSignal.any([options.signal, late.signal]) : late.signal;
  const request: RequestInit = { method, headers, signal };
  if (body instanceof Blob) request.body = body;
  else if (body !== undefined) {
    headers.set('content-type', 'application/json');
    request.body = JSON.stringify(body);
  }
  const wish = `${method} ${url.href} ${JSON.stringify(body)}`;
  const key = options.key ?? keyOf(wish);
  const changes = method !== 'GET' && !SEARCH.test(path) && !(body instanceof Blob);
  const subject = changes ? subjectOf(method, path) : undefined;
  if (changes) headers.set('idempotency-key', key);
  const missing = changes ? undefined : OFTEN_MISSING[path];
  if (missing) headers.set('prefer', 'missing=no-content');
  const stopWatching = watchRequest(() => late.abort());
  const response = await fetch(url, request)
    .then(async (answer) => {
      // The connection can also break while the answer comes. A large file may take longer than any limit.
      if (changes || !options.isFile) await answer.clone().arrayBuffer();
      return answer;
    })
    .catch((error: unknown) => {
      if (!late.signal.aborted && error instanceof DOMException && error.name === 'AbortError') throw error;
      if (changes) keepKey(wish, key, subject);
      throw new ApiError(0, 'OFFLINE', 'The gateway does not answer. Check the connection and try again.');
    })
    .finally(stopWatching);
  if (missing && response.status === 204) throw new ApiError(404, missing, 'This does not exist.');
  const isRepeated = unknown.delete(wish);
  if (response.ok) {
    forgetChangesOf(subject);
    return response;
  }
  const problem = (await response.json().catch(() => ({}))) as { reason?: string; detail?: string };
  const retryAfterS = Number(response.headers.get('retry-after')) || 0;
  const error = new ApiError(response.status, problem.reason ?? 'UNKNOWN', problem.detail ?? response.statusText, retryAfterS);
  // That the session has ended says nothing about an earlier request whose answer was lost. It is repeated after the sign-in.
  if (changes && (error.isOpen || (isRepeated && error.status === 401))) keepKey(wish, key, subject);
  // A wrong code for a new number, or to delete the account, does not end the session.
  if (error.status === 401 && error.reason !== 'CODE_WRONG' && !path.includes('sign-in')) sessionEnded();
  throw error;
}
