// What the forms for prices send, and how changes are told.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { fieldText, quantityOf, roundingText, storedNumber } = await load('console/src/city/quantity.ts');
const { draftOf, hoursIn, tariffOf } = await load('console/src/city/tariffs/tariff-draft.ts');
const { differenceLines } = await load('console/src/city/change/difference-words.ts');

const rules = {
  currency: 'USD',
  file: { products: ['standard', 'xl'], holidays: ['Christmas'], planned: [] },
  values: new Map([
    ['products.standard.name', 'Standard'],
    ['products.xl.fare.steps.3000.per_km_minor', '150'],
  ]),
  needs: new Map(),
};
const night = { name: 'Night', days: [], hours: ['22:00-24:00'], products: ['standard'], pickup: [], dropoff: [], both_ways: false, needs: [], per_km_minor: 125 };

test('fields have the units of people, and the file gets its own', () => {
  for (const [key, currency, text, stored] of [
    ['base_minor', 'USD', '2.55', 255],
    ['base_minor', 'EUR', '2,5', 250],
    ['base_minor', 'JPY', '500', 500],
    ['base_minor', 'KWD', '.125', 125],
    ['products.xl.fare.tax', 'USD', '8.1', 810],
    ['surge.cap', 'USD', '2.5', 25_000],
    ['products.xl.fare.waiting_free_s', 'USD', '1.5', 90],
    ['trip.schedule_ahead_s', 'USD', '7', 604_800],
  ]) {
    assert.equal(storedNumber(text, quantityOf(key, currency)), stored, `${key} ${text}`);
  }
});

test('a text that could mean two amounts, or none, is refused', () => {
  for (const text of ['1,250', '1.250,00', '-1', '1e3', '.', '', '$2']) assert.equal(storedNumber(text, quantityOf('base_minor', 'USD')), undefined, text);
  assert.equal(storedNumber('1,250', quantityOf('base_minor', 'JPY')), undefined);
});

test('a value that is shown rounded stays as it was until somebody changes it', () => {
  const minutes = quantityOf('trip.no_show_after_s', 'USD');
  const coarse = { ...minutes, decimals: 0 };
  assert.equal(storedNumber(fieldText(100, coarse), coarse, 100), 100);
  assert.equal(storedNumber('3', coarse, 100), 180);
});

test('a tariff that is opened and saved stays the same', () => {
  assert.deepEqual(tariffOf(draftOf(night, rules), rules, night), night);
});

test('no chosen day or class never becomes all of them', () => {
  const draft = draftOf(night, rules);
  assert.equal(tariffOf({ ...draft, days: [] }, rules), undefined);
  assert.equal(tariffOf({ ...draft, products: [] }, rules), undefined);
  assert.equal(tariffOf({ ...draft, days: draft.days.filter((day) => day !== 'holiday') }, rules).days.length, 7);
});

test('a new tariff has only the amounts of its kind, and other rates are for one class', () => {
  const draft = { ...draftOf(undefined, rules), name: 'night', hours: hoursIn(['22:00-06:00']), amounts: { per_km_minor: '1.25', surcharge_bp: '20' } };
  assert.deepEqual(tariffOf(draft, rules), { ...night, hours: ['22:00-06:00'] });
  const { per_km_minor: perKm, surcharge_bp: share, products } = tariffOf({ ...draft, kind: 'surcharge' }, rules);
  assert.deepEqual([perKm, share, products], [undefined, 2000, []]);
  assert.deepEqual(tariffOf({ ...draft, products: ['xl'] }, rules).steps, []);
});

test('a tariff that changes on a later day is told as one change', () => {
  const added = [{ ...night, until: '2027-03-31' }, { ...night, from: '2027-04-01', per_km_minor: 140 }];
  const [line, ...others] = differenceLines({ values: [], removed_tariffs: [night], added_tariffs: added, is_reordered: false }, rules);
  assert.deepEqual([line.subject, line.note, others], ['Tariff “Night”', 'from 1 Apr 2027', []]);
  assert.match(`${line.before} ${line.after}`, /1\.25 .*1\.40$/);
});

test('a price per mile that whole cents per kilometre cannot give names the nearest one', () => {
  const perMile = { unit: '$', factor: 100_000 / 1609.344, decimals: 2, isMoney: true };
  assert.match(roundingText('2.50', perMile), /is 2[.,]49\.$/);
  for (const text of ['2.49', '2,51', '', 'x']) assert.equal(roundingText(text, perMile), undefined);
});
