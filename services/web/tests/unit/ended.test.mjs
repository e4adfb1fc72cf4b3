// What a rider can still do after a ride.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { endedWithin } = await load('rider/src/trip/rides.ts');

test('some things are possible only for some days after a ride', () => {
  const endedDaysAgo = (days) => ({ ended_at: new Date(Date.now() - days * 86_400_000).toISOString() });
  assert.deepEqual([endedDaysAgo(6), endedDaysAgo(8), { ended_at: null }].map((trip) => endedWithin(7, trip)), [true, false, true]);
});
