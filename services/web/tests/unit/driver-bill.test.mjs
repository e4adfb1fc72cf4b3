// What a driver types at the end of a ride, and what the passenger pays in cash.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { inCash, minorOf } = await load('driver/src/trip/bill.ts');

test('an amount has a comma or a point, and no more decimals than its currency', () => {
  for (const [text, currency, minor] of [
    ['8,75', 'EUR', 875],
    [' 8.7 ', 'EUR', 870],
    ['1200', 'JPY', 1200],
    ['3.500', 'EUR', undefined],
    ['-2', 'EUR', undefined],
  ]) {
    assert.equal(minorOf(text, currency), minor, text);
  }
});

test('cash is rounded to the smallest coin, and a half coin up', () => {
  assert.deepEqual([inCash(1232, 5), inCash(1233, 5), inCash(1235, 10), inCash(1233, 1)], [1230, 1235, 1240, 1233]);
});
