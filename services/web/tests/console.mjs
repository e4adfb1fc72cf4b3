// Does an operator's work in the console of a running city on a phone, and checks every page for accessibility:
//   node services/web/tests/console.mjs GATEWAY TOKEN TRIP [--without-traces]
// TRIP has ended, in a city that is recorded. The test of the scenarios calls this (e2e/tests/scenarios/console.rs).
import assert from 'node:assert/strict';
import { checkAccessibility, watch } from './checks.mjs';
import { City } from './city.mjs';
import { bookOnAccount } from './customers.mjs';
import { bookForCaller, bookForHotel, lookAfterFleet } from './dispatcher.mjs';
import { openPage, start } from './page.mjs';
import { lookAtPast } from './past.mjs';
import { addPhotoForDriver } from './photos.mjs';
import { searchEverything } from './search.mjs';
import { losesItsNetwork } from './silence.mjs';
import { changePrices } from './tariffs.mjs';
import { lookAsOwner } from './today.mjs';
import { findEndedTrips } from './trips.mjs';

const [gateway, token, trip] = process.argv.slice(2);
// Another scenario can have left an SOS, whose card would cover the menu of a phone.
const city = new City(gateway);
const { alerts } = await city.call('/v1/operator/alerts', token);
for (const { id } of alerts.filter((alert) => alert.kind === 'SOS' && !alert.taken_by)) await city.call(`/v1/operator/alerts/${id}/take`, token, {});
const { browser, page, problems, check } = await start(gateway, token, 'narrow');
await lookAtPast(page, check, { gateway, trip, hasTraces: !process.argv.includes('--without-traces') });
// The shortcuts do not work while a field has the focus, such as the one for the time of the replay.
await openPage(page, 'Trips');
await page.getByRole('heading', { name: 'Trips', exact: true }).waitFor();
await bookForCaller(page, check);
await bookForHotel(page, check);
await searchEverything(page, check, trip);
await findEndedTrips(page, check);
await lookAfterFleet(page, check);
await addPhotoForDriver(page, check);
await bookOnAccount(page, check);

await lookAsOwner(page, check);
await changePrices(page, check);
await page.getByRole('button', { name: 'More', exact: true }).click();
await check('menu');
await page.getByRole('button', { name: 'Your account' }).click();
await page.getByText('You have 0 left').waitFor();
await check('account');

// Every other page.
const pages = page.getByRole('navigation', { name: 'Pages' });
for (const name of await pages.locator('a > span').allTextContents()) {
  if (['Today', 'Live map', 'Book', 'Trips', 'Drivers', 'Tariffs', 'Replay', 'City'].includes(name)) continue;
  await openPage(page, name);
  await page.locator('main:not([aria-busy="true"]) h1').first().waitFor();
  await page.getByText('Loading…').first().waitFor({ state: 'detached' });
  await check(name);
}
await losesItsNetwork(page, check);
await page.close();

const stranger = await browser.newPage();
watch(stranger, { gateway, problems, name: 'sign in' });
await stranger.goto(`${gateway}/console/trips`);
await stranger.getByRole('heading', { name: 'Sign in to hexcab' }).waitFor();
await checkAccessibility(stranger, 'sign in', problems);
assert.deepEqual(problems, []);
console.log('the console works');
// This also ends the browser.
process.exit(0);
