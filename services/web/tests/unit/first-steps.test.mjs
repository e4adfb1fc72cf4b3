// What the console says and offers while a city refuses orders.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

// The console follows the browser's history.
globalThis.addEventListener = () => undefined;

const { refusalOfOrders } = await load('console/src/today/refusal.ts');
const { awaitsPreview } = await load('console/src/city/change/preview.tsx');

test('the banner names only what is missing and stops orders', () => {
  assert.equal(refusalOfOrders(['TAX', 'DRIVER', 'SOS_CONTACT']), 'Orders are refused until you enter or confirm: the tax.');
  assert.match(refusalOfOrders(['FARES', 'COMPANY']), /: the company, the fares\.$/);
});

test('the example fares cannot be confirmed while their dialog loads', () => {
  const loading = { isLoading: true };
  assert.equal(awaitsPreview(loading, false), true);
  assert.equal(awaitsPreview({ isLoading: false, result: {} }, false), false);
  assert.equal(awaitsPreview({ isLoading: false, problem: 'No answer' }, false), false);
  // Enter saves what somebody has just typed.
  assert.equal(awaitsPreview(loading, true), false);
});
