// Which cell a page calls, and when it changes to another one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

let stored = 'west';
let reloads = 0;
Object.assign(sessionStorage, { getItem: (key) => (key === 'hexcab.cell.ride' ? stored : null), setItem: (_, cell) => (stored = cell) });
location.reload = () => reloads++;
const { enter, firstCity } = await load('shared/src/gateway/cell.ts');
const { get } = await load('shared/src/gateway/api.ts');

test('a page loads again only for a city of another cell', () => {
  const [east, west] = [{ cell: 'east' }, { cell: 'west' }];
  assert.equal(enter(firstCity([east, west])), west);
  assert.equal(reloads, 0);
  assert.equal(enter(east), undefined);
  assert.deepEqual([stored, reloads], ['east', 1]);
});

test('another cell lists the cities of one that is down, but is not asked for its trips', async () => {
  const paths = [];
  globalThis.fetch = async ({ pathname }) => {
    paths.push(pathname);
    return new Response('{}', { status: pathname.startsWith('/cells/') ? 503 : 200 });
  };
  await get('/v1/cities');
  await assert.rejects(get('/v1/trips'));
  assert.deepEqual(paths, ['/cells/west/v1/cities', '/v1/cities', '/cells/west/v1/trips']);
});
