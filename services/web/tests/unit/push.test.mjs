// Browsers and the server can end a push subscription while the app is closed.
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { load } from './source.mjs';

const encode = (text) => new TextEncoder().encode(text).buffer;
const KEY = Buffer.from('new key').toString('base64url');
let subscription;
let requests = [];
let stored = new Map();

/** Behaves as the Push API says: a subscription with another key must end first. */
const pushManager = {
  getSubscription: async () => subscription,
  subscribe: async ({ applicationServerKey }) => {
    const key = Buffer.from(applicationServerKey, 'base64url').toString();
    if (subscription && new TextDecoder().decode(subscription.options.applicationServerKey) !== key) throw new Error('InvalidStateError');
    return (subscription ??= subscribed(key, 'new'));
  },
};
function subscribed(key, name) {
  return {
    options: { applicationServerKey: encode(key) },
    toJSON: () => ({ endpoint: `https://push.example/${name}`, keys: { p256dh: 'p', auth: 'a' } }),
    unsubscribe: async () => (subscription = null),
  };
}

const Notification = { permission: 'granted' };
const browser = {
  Notification,
  localStorage: {
    getItem: (name) => stored.get(name) ?? null,
    setItem: (name, value) => stored.set(name, value),
    removeItem: (name) => stored.delete(name),
  },
  navigator: { languages: ['en'], userAgent: 'Firefox Android', serviceWorker: { getRegistration: async () => ({ pushManager }) } },
  window: { PushManager: true, Notification },
  fetch: async (url, { method, body }) => {
    requests.push([method, url.pathname, body && JSON.parse(body).web_push.endpoint]);
    return Response.json(method === 'GET' ? { web_push_key: KEY } : { id: 'device-2' });
  },
};
for (const [name, value] of Object.entries(browser)) Object.defineProperty(globalThis, name, { value, configurable: true });
const { renewPush } = await load('shared/src/notifications/notifications.ts');

beforeEach(() => {
  stored = new Map([['hexcab.mine.device', '"device-1"']]);
  requests = [];
});

for (const [state, before, endpoint] of [
  ['is still valid', () => subscribed('new key', 'same'), 'same'],
  ['has ended', () => null, 'new'],
  ['has the former key of the server', () => subscribed('old key', 'same'), 'new'],
]) {
  test(`an app that starts adds its device again when the subscription ${state}`, async () => {
    subscription = before();
    await renewPush();
    assert.deepEqual(requests, [
      ['GET', '/v1/devices', undefined],
      ['POST', '/v1/devices', `https://push.example/${endpoint}`],
    ]);
    assert.equal(stored.get('hexcab.mine.device'), '"device-2"');
  });
}

test('an app without notifications adds no device', async () => {
  stored.clear();
  subscription = null;
  await renewPush();
  assert.deepEqual(requests, []);
});
