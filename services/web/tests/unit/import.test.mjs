// The import of drivers from a CSV file.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { importAll } = await load('console/src/people/drivers/import.tsx');

test('one line that the gateway cannot read does not stop the import of the others', async () => {
  globalThis.fetch = async (_, { body }) => {
    const { drivers } = JSON.parse(body);
    if (drivers.some((driver) => driver.phone === 'bad')) return Response.json({ reason: 'FIELD_INVALID', detail: 'phone: is too long' }, { status: 400 });
    const obstacles = [{ reason: 'DOCUMENT_MISSING', detail: 'the driving licence is missing; submit it' }, { reason: 'DOCUMENT_MISSING', detail: 'the insurance is missing; submit it' }];
    return Response.json({ drivers: drivers.map(({ phone }) => ({ created: true, problem: null, driver: { id: phone, obstacles } })) });
  };
  const lines = ['1', '2', 'bad', '4', '5'].map((phone, at) => ({ number: at + 2, name: phone, driver: { phone } }));
  let results;
  await importAll(lines, 'sf', (newest) => (results = newest));
  assert.deepEqual(results.map((one) => one.id ?? one.problem), ['1', '2', 'phone: is too long.', '4', '5']);
  assert.equal(results[0].obstacles, 'Missing: Driving licence; Missing: Insurance');
});
