// The names of the lines of a price come from the city.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { lineName } = await load('shared/src/trip/line-names.ts');

test('a line has the name that the city gives it, and a tariff has its label', () => {
  const lines = [{ label: 'base', names: { de: 'Grundpreis', en: 'Flag fall', fr: 'Prise en charge' } }];
  assert.equal(lineName(lines, 'base'), 'Flag fall');
  assert.equal(lineName(lines, 'Night'), 'Night');
  assert.equal(lineName(undefined, 'base'), 'base');
});
