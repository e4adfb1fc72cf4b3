// Which trip the rider app shows while several run, and what it remembers about places.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { apply, dismiss, ended, receive, running, show, shown, withLateDriver } = await load('rider/src/trip/rides.ts');
const { keep, recent, withEarlierNote } = await load('rider/src/places/recent.ts');

let version = 0;
const send = (id, state, more) => apply({ id, state, version: ++version, driver: null, passenger: id === 'own' ? null : { name: id }, ...more });

test('the screen stays with its trip while others change, and every end is seen', () => {
  send('Maria', 'REQUESTED');
  send('own', 'REQUESTED');
  assert.equal(shown.value.id, 'own');
  show('Maria');
  send('own', 'EN_ROUTE', { driver: 'ana' });
  send('Tom', 'REQUESTED');
  send('Tom', 'EXPIRED');
  send('Maria', 'COMPLETED');
  send('own', 'ARRIVED', { driver: 'ana' });
  assert.deepEqual([shown.value.id, shown.value.state], ['Maria', 'COMPLETED']);
  dismiss(shown.value);
  assert.equal(shown.value.id, 'own');
  send('own', 'CANCELLED', { cancellation: { by: 'RIDER' } });
  assert.deepEqual([running.value.length, ended.value.length, shown.value.id], [0, 1, 'Tom']);
});

test('the phone vibrates once when another car comes', () => {
  let vibrations = 0;
  navigator.vibrate = () => (vibrations += 1);
  send('Mei', 'EN_ROUTE', { driver: 'ana' });
  send('Mei', 'EN_ROUTE', { driver: 'ben', car_changed: true });
  send('Mei', 'ARRIVED', { driver: 'ben', car_changed: true });
  assert.equal(vibrations, 1);
});

test('the notice of a late driver ends with that driver', () => {
  globalThis.document ??= { hidden: true };
  send('Lou', 'EN_ROUTE', { driver: 'ana' });
  receive({ type: 'notification', seq: 1, kind: 'DRIVER_LATE', trip: 'Lou' });
  assert.deepEqual(withLateDriver.value, ['Lou']);
  send('Lou', 'EN_ROUTE', { driver: 'ben' });
  assert.deepEqual(withLateDriver.value, []);
});

test('a place keeps its note after many other rides, and its neighbour does not get it', () => {
  const home = { name: 'Main St 1', lat: 48, lon: 15 };
  const neighbour = { name: 'Main St 3', lat: 48.0001, lon: 15 };
  keep({ ...home, chosen: { note: 'ring twice' } });
  keep(neighbour);
  for (let ride = 1; ride <= 20; ride++) keep({ name: `place ${ride}`, lat: 48 + ride / 100, lon: 15 });
  assert.equal(recent.value.length, 9);
  assert.equal(withEarlierNote({ ...home, chosen: { name: home.name } }).chosen.note, 'ring twice');
  assert.equal(withEarlierNote(neighbour).chosen, undefined);
});
