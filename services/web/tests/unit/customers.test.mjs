// Rides on account: what an order says, which invoice a transfer pays, and the sums of the books.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

globalThis.addEventListener = () => undefined;

const { detailsIn, fitsPattern } = await load('shared/src/billing/billing.ts');
const { assignedTransfers, candidates } = await load('console/src/money/invoices/open-items.ts');
const { dayOf, monthOf, sumsBy } = await load('console/src/money/books/sums.ts');
const { orderFields, quoteFields } = await load('rider/src/order/request.ts');

const usd = (amount_minor) => ({ amount_minor, currency: 'USD' });

test('an order has the cost centre and the fields that are filled', () => {
  const data = new FormData();
  for (const [name, value] of [['cost_centre', '4100'], ['field Room', ' 12 '], ['field Order', ' '], ['note', 'ring twice']]) data.set(name, value);
  const form = { fields: [{ label: 'Order' }, { label: 'Room' }, { label: 'note' }] };
  assert.deepEqual(detailsIn(data, form), { cost_centre: '4100', fields: [{ label: 'Room', value: '12' }] });
});

test('a whole value must match its pattern, unless only the gateway can read that', () => {
  const fits = [['P-12', 'P-[0-9]+|X'], ['P-12 ', 'P-[0-9]+|X'], ['aX', 'P-[0-9]+|X'], ['', 'X'], ['any', '(?i)x']].map(([value, pattern]) => fitsPattern(value, pattern));
  assert.deepEqual(fits, [true, false, false, true, true]);
});

test('a business ride has no payment method, and its price depends only on who pays', () => {
  const city = { id: 'sf', cash: true, needs: [] };
  const details = { cost_centre: '4100', fields: [] };
  const plan = { from: { lat: 1, lon: 2 }, isOpen: true, business: { payer: { customer: 'c' }, details } };
  assert.deepEqual(quoteFields(city, plan).billing, { customer: 'c' });
  assert.deepEqual(orderFields(city, plan), { billing: { customer: 'c', ...details } });
  assert.deepEqual(orderFields(city, { ...plan, business: undefined }), { payment_method: 'CASH' });
});

test('a business ride names the address nearest to the phone, for its invoice', () => {
  const city = { id: 'sf', cash: true, needs: [] };
  const from = { name: '1 Main St', area: 'Centre', isNearest: true, chosen: { entrance: 'Gate 2' } };
  const plan = { from, to: { name: 'Point on the map', isNearest: false }, business: { payer: { customer: 'c' } } };
  assert.deepEqual(orderFields(city, plan), { billing: { customer: 'c' }, pickup_place: { entrance: 'Gate 2', name: '1 Main St', address: 'Centre' } });
  assert.deepEqual(orderFields(city, { ...plan, business: undefined }).pickup_place, from.chosen);
});

test('a transfer is offered the invoice that it names, then one with its amount, then one of its payer', () => {
  const invoices = [['other', 'Hotel', 100], ['payer', 'Bay Clinic', 200], ['amount', 'School', 500], ['INV-7', 'Hotel', 300], ['overpaid', 'Bay Clinic', -500]];
  const all = invoices.map(([number, name, open]) => ({ number, customer_name: name, open: usd(open) }));
  const offered = candidates(all, { payer: 'BAY CLINIC INC', text: 'for inv 7', unassigned: usd(500) });
  assert.deepEqual(offered.map(({ number }) => number), ['INV-7', 'amount', 'payer', 'other']);
});

test('only what is left of a transfer can be taken back', () => {
  const payments = [['a', 500], [null, 100], ['b', 200], ['a', -300], ['b', -200]].map(([id, minor], at) => ({ bank_entry: id, amount: usd(minor), pay_date: `2026-05-0${at + 1}` }));
  assert.deepEqual(assignedTransfers(payments), [{ id: 'a', day: '2026-05-01', minor: 200 }]);
});

test('the month before has all its days, also across a year and in a leap year', () => {
  assert.deepEqual(monthOf('2027-01-31', -1), { from: '2026-12-01', to: '2026-12-31' });
  assert.deepEqual(monthOf('2028-03-31', -1), { from: '2028-02-01', to: '2028-02-29' });
  assert.deepEqual(dayOf('2028-03-01', -1), { from: '2028-02-29', to: '2028-02-29' });
});

test('sales are added up by one of their properties, the largest first', () => {
  const rows = [['CASH', 700, 107], ['CARD', 700, 214], ['CASH', 1900, 119]].map(([method, rate, gross]) => ({ method, rate, rides: 1, net: usd(100), tax: usd(gross - 100), gross: usd(gross) }));
  assert.deepEqual(sumsBy(rows, (row) => row.method), [
    ['CASH', { rides: 2, net: 200, tax: 26, gross: 226 }],
    ['CARD', { rides: 1, net: 100, tax: 114, gross: 214 }],
  ]);
});
