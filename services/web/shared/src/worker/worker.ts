/**
 * The service worker of the apps for riders and drivers. It stores the app's files, so that the app opens without a network, and
 * shows push notifications. vite.config.ts builds it as one file for each app.
 */
import '../page/missing-features';
import { deviceName } from '../account/device';
import { addressOf } from '../notifications/push-address';
import { translator, type Catalog } from '../locale/translation';
import { notificationTexts, type Language } from './texts';

declare const self: ServiceWorkerGlobalScope;
/** The files of the app. The build replaces this name. */
declare const APP_SHELL: { version: string; files: readonly string[] };

const { version, files } = APP_SHELL;
const scope = self.registration.scope;
const PREFIX = `hexcab-files ${new URL(scope).pathname} `;
const CACHE = PREFIX + version;
/** If the network is slower, the stored app opens. */
const PATIENCE_MS = 3000;

self.addEventListener('install', (event) => {
  event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll(files.map((name) => scope + name))));
});

self.addEventListener('activate', (event) => {
  event.waitUntil(
    (async () => {
      const old = (await caches.keys()).filter((name) => name.startsWith(PREFIX) && name !== CACHE);
      await Promise.all(old.map((name) => caches.delete(name)));
      await self.clients.claim();
    })(),
  );
});

self.addEventListener('fetch', (event) => {
  const { request } = event;
  if (request.method !== 'GET' || !request.url.startsWith(scope)) return;
  if (request.mode === 'navigate') event.respondWith(newestOrStored(request, `${scope}index.html`));
  else if (request.url === `${scope}brand.css`) event.respondWith(newestOrStored(request, request.url));
  else if (request.url.startsWith(`${scope}assets/`)) event.respondWith(file(request));
});

/** For the files that the gateway fills with the fleet's name and colour. */
async function newestOrStored(request: Request, url: string): Promise<Response> {
  const stored = await caches.match(url, { cacheName: CACHE });
  if (!stored) return fetch(request);
  const tooSlow = new Promise<Response>((done) => {
    setTimeout(() => done(stored), PATIENCE_MS);
  });
  const newest = fetch(request).then(
    (response) => (response.ok || response.type === 'opaqueredirect' ? response : stored),
    () => stored,
  );
  return Promise.race([newest, tooSlow]);
}

/** The names of these files contain a hash of their content, so a stored file is never out of date. */
async function file(request: Request): Promise<Response> {
  return (await caches.match(request, { cacheName: CACHE })) ?? fetch(request);
}

/** What the service notification sends. It has no personal data (docs/integrate/messages.md). */
interface Push {
  kind: string;
  seq: number;
  tag: string;
  /** With DRIVER_FOUND: another car was on its way before. */
  car_changed?: boolean;
}

self.addEventListener('push', (event) => {
  const push = event.data?.json() as Push | undefined;
  if (push) event.waitUntil(notify(push));
});

async function notify({ kind, tag, car_changed: hasCarChanged }: Push): Promise<void> {
  const stored = await caches.match('/language', { cacheName: 'hexcab-settings' });
  const language = ((await stored?.text()) ?? navigator.language.slice(0, 2)) as Language;
  const text = (notificationTexts[language] ?? notificationTexts.en)[hasCarChanged ? 'CAR_CHANGED' : kind];
  const isOffer = kind === 'OFFER_MADE';
  // Browsers show a text of their own if there is no notification, so a kind without a text gets a general one.
  const [title, body] = text ?? ['hexcab', ''];
  const translate = await furtherLanguage(language);
  // A later notification about the same trip replaces the earlier one, and rings again.
  const ring = isOffer ? { requireInteraction: true, vibrate: [400, 200, 400, 200, 400] } : {};
  const options = { body: translate(body), tag, renotify: true, icon: `${scope}icon-192.png`, badge: `${scope}badge.png`, ...ring };
  await self.registration.showNotification(translate(title), options);
}

async function furtherLanguage(language: string): Promise<(english: string) => string> {
  const stored = await caches.match('/catalog', { cacheName: 'hexcab-settings' });
  return translator(language, stored ? ((await stored.json()) as Catalog) : {});
}

/** Not in the types of TypeScript. Browsers without it are covered by the app, which adds its subscription at each start. */
interface SubscriptionChange extends ExtendableEvent {
  readonly oldSubscription: PushSubscription | null;
  readonly newSubscription: PushSubscription | null;
}

/** The browser has replaced or ended the subscription. Without this, a closed app would miss everything until it is opened. */
self.addEventListener('pushsubscriptionchange', (event) => {
  const change = event as SubscriptionChange;
  change.waitUntil(renew(change));
});

async function renew({ oldSubscription, newSubscription }: SubscriptionChange): Promise<void> {
  const applicationServerKey = oldSubscription?.options.applicationServerKey ?? null;
  if (!newSubscription && !applicationServerKey) return;
  const subscription = newSubscription ?? (await self.registration.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey }));
  const body = JSON.stringify({ title: deviceName(), web_push: addressOf(subscription) });
  const headers = { 'content-type': 'application/json', 'x-hexcab': '1' };
  const cell = await caches.match(`${scope}cell`, { cacheName: 'hexcab-settings' });
  // The session is in a cookie.
  await fetch(`${(await cell?.text()) ?? ''}/v1/devices`, { method: 'POST', headers, body });
}

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(
    (async () => {
      const open = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
      const app = open.find((client) => client.url.startsWith(scope));
      await (app ? app.focus() : self.clients.openWindow(scope));
    })(),
  );
});
