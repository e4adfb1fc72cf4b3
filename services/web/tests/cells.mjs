// An operator who has a city of one cell open gets an SOS from another cell, and takes care of it there.
import assert from 'node:assert/strict';
import { City } from './city.mjs';
import { start } from './page.mjs';

const [gateway, signIn, token] = process.argv.slice(2);
const city = new City(gateway, signIn);
const { browser, page, problems, check } = await start(gateway, token, 'wide');

await city.call('/cells/west/v1/sos', await city.token('rider'), { position: { lat: 37.7793, lon: -122.4193 } });
const call = page.getByRole('alert').filter({ hasText: 'SOS from a rider' });
const link = call.getByRole('link', { name: 'Open San Francisco' });
await link.waitFor();
await page.waitForFunction(() => document.title.startsWith('SOS'));
await check('an SOS of another cell');

await link.click();
await call.getByRole('button', { name: 'Acknowledge' }).click();
await page.getByText('An operator is handling this').waitFor();

await browser.close();
assert.deepEqual(problems, []);
