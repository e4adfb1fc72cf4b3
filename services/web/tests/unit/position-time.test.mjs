// Browsers date positions by different clocks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { positionTime } = await load('driver/src/shift/position-time.ts');
const NOW = Date.UTC(2026, 4, 30, 17);

for (const [what, reported, expected] of [
  ['keeps its age', NOW - 40_000.4, NOW - 40_000],
  ['that Safari counts from 2001 is from now', NOW - Date.UTC(2001, 0), NOW],
  ['in microseconds is from now', NOW * 1000, NOW],
  ['of a satellite clock that is ahead is not in the future', NOW + 18_000, NOW],
]) {
  test(`a position ${what}`, () => assert.equal(positionTime(reported, NOW), expected));
}
