// Distances are in the unit of the city, whatever the browser's region is.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { distance, setCountry } = await load('shared/src/locale/units.ts');

test('a city has the unit of the road signs of its country', () => {
  for (const [country, expected] of [
    ['US', ['390 ft', '0.6 mi', '14.4 mi']],
    ['AT', ['120 m', '1 km', '23.2 km']],
    [null, ['120 m', '1 km', '23.2 km']],
  ]) {
    setCountry(country);
    assert.deepEqual([120, 998, 23_180].map((metres) => distance(metres).replace('\u00a0', ' ')), expected);
  }
});
