// The names of a page are loaded together.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { Batched } = await load('console/src/parts/data/batched.ts');

function names(t, keysMax) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const gateway = { requests: [], isDown: false };
  const batched = new Batched(keysMax, async (keys) => {
    gateway.requests.push(keys);
    if (gateway.isDown) throw new Error('down');
    return new Map(keys.filter((key) => key !== 'unknown').map((key) => [key, key.toUpperCase()]));
  });
  const pass = (ms) => {
    t.mock.timers.tick(ms);
    return new Promise(setImmediate);
  };
  return { batched, gateway, pass };
}

test('all names of a page need one request, and none the next time', async (t) => {
  const { batched, gateway, pass } = names(t, 100);
  const page = () => ['a', 'b', 'a', 'unknown'].map((key) => batched.get(key));
  assert.deepEqual(page(), [undefined, undefined, undefined, undefined]);
  await pass(100);
  assert.deepEqual(page().map((answer) => answer.value), ['A', 'B', 'A', undefined]);
  await pass(100);
  assert.deepEqual(gateway.requests, [['a', 'b', 'unknown']]);
});

test('a request has no more keys than the gateway takes', async (t) => {
  const { batched, gateway, pass } = names(t, 2);
  for (const key of 'abc') batched.get(key);
  await pass(100);
  assert.deepEqual(gateway.requests, [['a', 'b'], ['c']]);
});

test('a name that could not be loaded ends its wait, and is loaded again later', async (t) => {
  const { batched, gateway, pass } = names(t, 100);
  gateway.isDown = true;
  batched.get('a');
  await pass(100);
  assert.deepEqual(batched.get('a'), { value: undefined });
  gateway.isDown = false;
  await pass(10_000);
  batched.get('a');
  await pass(100);
  assert.equal(batched.get('a').value, 'A');
});

test('an old name stays while it is loaded again, also if that fails', async (t) => {
  const { batched, gateway, pass } = names(t, 100);
  batched.get('a');
  await pass(100);
  await pass(5 * 60_000);
  gateway.isDown = true;
  assert.equal(batched.get('a').value, 'A');
  await pass(100);
  assert.deepEqual([batched.get('a').value, gateway.requests.length], ['A', 2]);
});
