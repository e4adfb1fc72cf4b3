// The line on the map gets shorter while the car drives.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { frameAround, lineAhead } = await load('shared/src/places/line-ahead.ts');
const corner = [{ lat: 0, lon: 0 }, { lat: 0, lon: 0.01 }, { lat: 0.01, lon: 0.01 }];

test('the line begins beside the car', () => {
  assert.deepEqual(lineAhead(corner, { lat: 0.0001, lon: 0.005 }), [{ lat: 0, lon: 0.005 }, corner[1], corner[2]]);
  assert.deepEqual(lineAhead(corner, { lat: 0.005, lon: 0.01 }), [{ lat: 0.005, lon: 0.01 }, corner[2]]);
});

test('a car on another street has no line', () => {
  assert.equal(lineAhead(corner, { lat: 0.005, lon: 0.005 }), undefined);
  assert.equal(lineAhead([], corner[0]), undefined);
});

test('the frame of a map contains the whole way, and stays while the car drives some metres', () => {
  const way = [{ lat: 37.7712, lon: -122.4123 }, { lat: 37.7857, lon: -122.4051 }];
  const frame = frameAround([{ lat: 37.7704, lon: -122.4104 }, null, ...way]);
  assert.deepEqual(frame, [{ lat: 37.77, lon: -122.413 }, { lat: 37.786, lon: -122.405 }]);
  assert.deepEqual(frameAround([{ lat: 37.7707, lon: -122.4108 }, ...way]), frame);
  assert.deepEqual(frameAround([undefined]), []);
});
