// Small rules of the apps for riders and drivers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const hall = { lat: 37.7793, lon: -122.4193 };
const north = (metres) => ({ ...hall, lat: hall.lat + metres / 111_195 });

test('the emergency number is that of the country, or else 112', async () => {
  const { emergencyNumber } = await load('shared/src/trip/emergency-number.ts');
  assert.deepEqual(['US', 'GB', 'AU', 'BR', 'DE', 'U', null].map(emergencyNumber), ['911', '999', '000', '190', '112', '112', '112']);
});

test('a product has the picture of its kind of car', async () => {
  const { carKind } = await load('rider/src/order/car-kind.ts');
  const kinds = Object.entries({ standard: 4, economy: 4, xl: 6, accessible: 6, black: 4, green: 4 }).map(([id, seats]) => carKind({ id, seats }));
  assert.deepEqual(kinds, ['saloon', 'saloon', 'van', 'accessible', 'premium', 'electric']);
});

test('a driver is near within 150 m of the place or of the street next to it', async () => {
  const { isNear } = await load('driver/src/trip/near.ts');
  assert.ok(isNear(north(149), [hall, undefined]));
  assert.ok(!isNear(north(151), [hall, undefined]));
  assert.ok(isNear(north(200), [hall, north(100)]));
  assert.ok(!isNear(undefined, [hall]));
});

test('a pickup in a park is marked at the street, and dots lead there', async () => {
  const { endMarks } = await load('shared/src/places/route.ts');
  const marks = endMarks('pickup', hall, north(100));
  assert.deepEqual([marks[0].look, marks[0].at], ['walk', hall]);
  assert.deepEqual([marks.at(-1).look, marks.at(-1).at], ['pickup', north(100)]);
  assert.equal(endMarks('pickup', hall, north(20)).length, 1);
  assert.deepEqual(endMarks('pickup', hall, undefined)[0].at, hall);
});

test('the last addresses are known without a network, until signing out removes them', async (t) => {
  const stored = new Map();
  t.mock.method(localStorage, 'getItem', (key) => stored.get(key) ?? null);
  t.mock.method(localStorage, 'setItem', (key, value) => stored.set(key, value));
  const address = { name: '1 Polk Street', area: 'Civic Center' };
  const network = t.mock.method(globalThis, 'fetch', async () => Response.json({ place: address }));
  const online = await load('shared/src/places/point-address.ts');
  for (let step = 0; step <= 12; step++) await online.addressOf({ id: 'sf' }, north(step * 100));
  assert.deepEqual([...stored.keys()], ['hexcab.mine.addresses']);

  network.mock.mockImplementation(async () => Response.json({}, { status: 404 }));
  const reloaded = await load('shared/src/places/point-address.ts');
  assert.deepEqual(await reloaded.addressOf({ id: 'sf' }, north(1200)), address);
  assert.equal(await reloaded.addressOf({ id: 'sf' }, hall), null);
});
