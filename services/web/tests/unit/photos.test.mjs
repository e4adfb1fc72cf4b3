// Photos of drivers: their size, which ones show the same thing, and the order in which operators check drivers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { fitted } = await load('shared/src/photos/prepare.ts');
const { photosOf } = await load('shared/src/photos/subject.ts');
const { applicationsFirst, awaitsApproval, nextWaiting } = await load('console/src/people/drivers/fleet.ts');

const driver = (id, state, more) => ({ id, state, vehicles: [], documents: [], photos: [], new_name: null, created_at: '2026-01-01T00:00:00Z', ...more });
const ids = (all) => all.map((one) => one.id);

test('a photo keeps its shape, and a small one its size', () => {
  assert.deepEqual(fitted(3000, 4000, 2000), { width: 1500, height: 2000 });
  assert.deepEqual(fitted(640, 480, 2000), { width: 640, height: 480 });
  assert.deepEqual(fitted(10_000, 1, 2000), { width: 2000, height: 1 });
});

test('a vehicle has its photos however its plate is written, the newest first', () => {
  const photos = [
    { id: 'old', subject: 'VEHICLE', document: null, plate: 'B-AB 123' },
    { id: 'other', subject: 'VEHICLE', document: null, plate: 'B-AB 124' },
    { id: 'new', subject: 'VEHICLE', document: null, plate: 'BAB123' },
  ];
  assert.deepEqual(ids(photosOf(photos, { subject: 'VEHICLE', plate: 'B AB123' })), ['new', 'old']);
});

test('only a photo that waits needs a decision', () => {
  const waits = (state) => awaitsApproval(driver('a', 'APPROVED', { photos: [{ state }] }));
  assert.deepEqual(['WAITING', 'APPROVED', 'REJECTED'].map(waits), [true, false, false]);
});

test('the oldest application comes first, and the next one follows a decision', () => {
  const list = applicationsFirst([
    driver('done', 'APPROVED'),
    driver('changed', 'APPROVED', { documents: [{ approved: false }] }),
    driver('late', 'APPLIED', { created_at: '2026-02-01T00:00:00Z' }),
    driver('early', 'APPLIED'),
  ]);
  assert.deepEqual(ids(list), ['early', 'late', 'changed', 'done']);
  assert.equal(nextWaiting(list, 'early').id, 'late');
  assert.equal(nextWaiting(list, 'changed').id, 'early');
  assert.equal(nextWaiting(list.slice(2), 'changed'), undefined);
});
