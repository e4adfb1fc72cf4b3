// The rules of the console's lists of trips: periods, the file for spreadsheets, and who has chosen a driver.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { daysOf, fits } = await load('console/src/trips/list/filter.ts');
const { spreadsheet } = await load('shared/src/locale/spreadsheet.ts');
const { operatorsChoice } = await load('console/src/trips/choice.ts');

const NONE = { from: null, to: null };

test('a period counts back from the day in the city, and includes it', () => {
  assert.deepEqual(daysOf('yesterday', '2028-03-01', NONE), { from: '2028-02-29', to: '2028-02-29' });
  assert.deepEqual(daysOf('week', '2027-01-03', NONE), { from: '2026-12-28', to: '2027-01-03' });
  assert.deepEqual(daysOf('all', '2027-01-03', { from: '2026-01-01', to: null }), NONE);
});

test('chosen days are put in order, and a half-typed one is no limit', () => {
  assert.deepEqual(daysOf('days', '2027-01-03', { from: '2026-12-24', to: '2026-12-01' }), { from: '2026-12-01', to: '2026-12-24' });
  assert.deepEqual(daysOf('days', '2027-01-03', { from: '0002-12-24', to: '2026-13-45' }), NONE);
});

test('each typed word must be in a text, in any case and without accents', () => {
  assert.ok(fits(' LOPEZ  ferry', 'Ana López · Ferry Building'));
  assert.ok(!fits('lopez airport', 'Ana López · Ferry Building'));
});

test('no text becomes a formula or another cell', () => {
  const line = (text) => spreadsheet([[text]], 'en').slice(1, -2);
  for (const text of ['=1+1', '+1', '-1', '@SUM(A1)', ' =1']) assert.equal(line(text), `"'${text}"`);
  assert.equal(line('\t=1'), `"' =1"`);
  assert.equal(line('a;=1'), `"a;'=1"`);
  assert.equal(line('a\u202Eb\uFFFF;＝1'), `"a b ;'＝1"`);
  assert.equal(line('علی\u200Cرضا'), '"علی\u200Cرضا"');
  assert.equal(line('say "hi",\nAna'), '"say ""hi"", Ana"');
});

test('amounts and separators are those of the language', () => {
  const rows = [['Ü', null, { value: -12.5, decimals: 2 }]];
  assert.equal(spreadsheet(rows, 'en-GB'), '\uFEFF"Ü",,-12.50\r\n');
  assert.equal(spreadsheet(rows, 'de'), '\uFEFF"Ü";;-12,50\r\n');
});

test('an operator’s choice holds until that driver loses the offer or the trip', () => {
  const choice = { kind: 'OfferMade', operator: 'o', note: 'Customer asked' };
  const after = (...kinds) => operatorsChoice([{ kind: 'TripExchanged' }, choice, ...kinds.map((kind) => ({ kind }))]);
  assert.equal(after('OfferAccepted', 'TripStarted', 'TripCompleted'), choice);
  assert.equal(after('OfferDeclined'), undefined);
  assert.equal(after('OfferAccepted', 'TripReleased'), undefined);
  assert.equal(after('OfferExpired', 'OfferMade'), undefined);
});
