// The idempotency keys of the apps' requests.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { get, post } = await load('shared/src/gateway/api.ts');

/** Sends a request, and returns its idempotency key. Without `isAnswered`, the connection is lost. */
async function keyOf(isAnswered, path, body, id) {
  let key;
  globalThis.fetch = async (_, { headers }) => {
    key = headers.get('idempotency-key');
    if (!isAnswered) throw new TypeError('the connection is lost');
    return new Response('{}');
  };
  const sent = post(path, body, { id });
  await (isAnswered ? sent : assert.rejects(sent));
  return key;
}

test('a request without an answer is repeated with the same key, until it has one', async () => {
  const book = (isAnswered) => keyOf(isAnswered, '/v1/trips', { quote: 'a' });
  const first = await book(false);
  assert.equal(await book(false), first);
  assert.equal(await book(true), first);
  assert.notEqual(await book(true), first);
});

test('a request whose answer is cut off is repeated with the same key', async () => {
  const keys = [];
  globalThis.fetch = async (_, { headers }) => {
    keys.push(headers.get('idempotency-key'));
    return new Response(new ReadableStream({ start: (stream) => stream.error(new TypeError('the connection is lost')) }));
  };
  for (let tries = 0; tries < 2; tries++) await assert.rejects(post('/v1/trips', { quote: 'cut off' }), { reason: 'OFFLINE' });
  assert.equal(keys[1], keys[0]);
});

test('a request whose answer was lost keeps its key above the rate limit', async () => {
  const book = (isAnswered) => keyOf(isAnswered, '/v1/trips', { quote: 'limited' });
  const first = await book(false);
  globalThis.fetch = async () => Response.json({ reason: 'RATE_LIMITED' }, { status: 429 });
  await assert.rejects(post('/v1/trips', { quote: 'limited' }), { status: 429, isOpen: true });
  assert.equal(await book(true), first);
});

test('a choice that was changed in the meantime can be made again', async () => {
  const choose = (isAnswered, plate) => keyOf(isAnswered, '/v1/driver/profile', { vehicle_in_use: plate });
  const first = await choose(false, '7ABC123');
  await choose(true, '8XYZ999');
  assert.notEqual(await choose(true, '7ABC123'), first);

  const suspend = (isAnswered) => keyOf(isAnswered, '/v1/operator/drivers/{id}/suspend', { reason: 'x' }, 'd');
  const suspended = await suspend(false);
  await keyOf(true, '/v1/operator/drivers/{id}/approve', { version: 1 }, 'd');
  assert.notEqual(await suspend(true), suspended);
});

test('nothing is paid or booked twice, whatever else is done in the meantime', async () => {
  for (const [path, id] of [['/v1/operator/trips/{id}/refund', 't'], ['/v1/trips']]) {
    const first = await keyOf(false, path, { amount: 5 }, id);
    await keyOf(true, path, { amount: 3 }, id);
    await keyOf(true, '/v1/operator/trips/{id}/end', {}, 't');
    assert.equal(await keyOf(true, path, { amount: 5 }, id), first);
  }
});

test('a request that hangs ends when the gateway is gone, and goes on while it is there', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  let isThere = true;
  globalThis.fetch = (url, { signal }) =>
    new Promise((done, fail) => {
      if (url === '/healthz' && isThere) done(new Response('{}'));
      signal.addEventListener('abort', () => fail(signal.reason));
    });
  let reason;
  get('/v1/cities').catch((error) => (reason = error.reason));
  const after = async (seconds) => {
    for (let second = 0; second < seconds; second++) {
      t.mock.timers.tick(1000);
      await new Promise(setImmediate);
    }
    return reason;
  };
  assert.equal(await after(35), undefined);
  isThere = false;
  assert.equal(await after(13), 'OFFLINE');
});

test('what is often missing is a 404 for its caller, and none for the browser', async () => {
  globalThis.fetch = async (_, { headers }) => new Response(null, { status: headers.get('prefer') === 'missing=no-content' ? 204 : 500 });
  await assert.rejects(get('/v1/trips/{id}/receipt', { id: 't' }), { status: 404, reason: 'RECEIPT_NOT_FOUND' });
});
