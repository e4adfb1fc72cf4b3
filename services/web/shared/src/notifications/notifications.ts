/** Push notifications of this browser: whether they are possible and on, and switching them. */
import { signal } from '@preact/signals';
import { endPush, remember, remembered } from '../account/account';
import { get, post, remove, type ApiError } from '../gateway/api';
import { inCell } from '../gateway/cell';
import { deviceName } from '../account/device';
import { addressOf } from './push-address';
import { catalog, language } from '../locale/texts';

export type PushState = 'unknown' | 'impossible' | 'off' | 'on' | 'blocked';

/** Whether this device is notified. `blocked` means that the person has forbidden it in the browser's settings. */
export const pushState = signal<PushState>('unknown');
const DEVICE = 'device';

/** The service worker writes notifications in this language, and adds its device in this cell. It cannot read the app's settings, but it can read caches. */
export async function tellWorkerSettings(): Promise<void> {
  if (!('caches' in window)) return;
  const settings = await caches.open('hexcab-settings');
  await settings.put('/language', new Response(language.value));
  await settings.put(`/${location.pathname.split('/')[1]}/cell`, new Response(inCell('')));
  await settings.put('/catalog', new Response(JSON.stringify(catalog.value ?? {})));
}

async function worker(): Promise<ServiceWorkerRegistration | undefined> {
  const isPossible = 'serviceWorker' in navigator && 'PushManager' in window && 'Notification' in window;
  return isPossible ? navigator.serviceWorker.getRegistration() : undefined;
}

export async function loadPushState(): Promise<void> {
  const registration = await worker();
  if (!registration) pushState.value = 'impossible';
  else if (Notification.permission === 'denied') pushState.value = 'blocked';
  else pushState.value = (await registration.pushManager.getSubscription()) && remembered(DEVICE) ? 'on' : 'off';
}

/** Asks for the permission, which browsers only allow after a click. */
export async function switchPushOn(): Promise<void> {
  const registration = await worker();
  if (!registration || (await Notification.requestPermission()) !== 'granted') return loadPushState();
  await addDevice(registration.pushManager);
  await loadPushState();
}

/**
 * Adds this browser again if it should be notified. Browsers replace and end subscriptions on their own, the server removes a device that
 * its push service does not know, and it can have a new key. Nobody would notice, because the settings still say that notifications are on.
 */
export async function renewPush(): Promise<void> {
  const registration = await worker();
  if (registration && remembered(DEVICE) && Notification.permission === 'granted') await addDevice(registration.pushManager);
}

/** Subscribes, and tells the gateway. For a subscription that it knows, this changes nothing. */
async function addDevice(browser: PushManager): Promise<void> {
  const { web_push_key: applicationServerKey } = await get('/v1/devices');
  const before = await browser.getSubscription();
  // A browser refuses a second subscription with another key.
  if (before && keyOf(before) !== applicationServerKey) await before.unsubscribe();
  const subscription = await browser.subscribe({ userVisibleOnly: true, applicationServerKey });
  const device = await post('/v1/devices', { title: deviceName(), web_push: addressOf(subscription) });
  remember(DEVICE, device.id);
}

/** The key with which a browser has subscribed, in the gateway's form. */
function keyOf(subscription: PushSubscription): string {
  const bytes = new Uint8Array(subscription.options.applicationServerKey ?? []);
  return btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

export async function switchPushOff(): Promise<void> {
  const id = remembered<string>(DEVICE);
  const failed = (error: ApiError) => {
    // It has been removed on another device.
    if (error.status !== 404) throw error;
  };
  if (id) await remove('/v1/devices/{id}', { id }).catch(failed);
  remember(DEVICE, undefined);
  await endPush();
  await loadPushState();
}
