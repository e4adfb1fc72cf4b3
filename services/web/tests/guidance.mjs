// Drives a guided ride on a small phone: a jumping position, a wrong turn, and a dead spot with a reload.
//   node services/web/tests/guidance.mjs GATEWAY SIGN_IN
// The scenarios call this (e2e/tests/scenarios/apps.rs).
import assert from 'node:assert/strict';
import { useBlankMap } from './blank-map.mjs';
import { drawSeldom, launch, quick } from './browser.mjs';
import { checkAccessibility, explainFailure, watch } from './checks.mjs';
import { City, until } from './city.mjs';
import { tap } from './driver-app.mjs';
import { drivenPhone } from './driven-phone.mjs';

/** @typedef {import('./driven-phone.mjs').Place} Place */

const [gateway, signIn] = process.argv.slice(2);
const rank = { lat: 37.7768, lon: -122.4228 };
const pickup = { lat: 37.7793, lon: -122.4193 };
const dropoff = { lat: 37.7815, lon: -122.4182 };
/** The way there leaves the route to the pickup at its first junctions. */
const astray = { lat: 37.7795, lon: -122.4262 };
/** @type {string[]} */
const problems = [];
const city = new City(gateway, signIn);
const [rider, driver] = await Promise.all(['rider', 'driver'].map((role) => city.token(role)));

const page = await (await launch()).newPage({ viewport: { width: 390, height: 664 }, locale: 'en-US', ...quick });
await page.addInitScript(drawSeldom);
await useBlankMap(page);
const phone = await drivenPhone(page, rank);
watch(page, { gateway, problems, name: 'driver app' });
explainFailure(page, problems);

/** @param {string} name */
const button = (name) => page.getByRole('button', { name });
const banner = page.getByRole('region', { name: 'Next turn' });
/** @param {RegExp} pattern */
const hears = (pattern) => until(`the words ${pattern}`, async () => (await phone.spoken()).some((words) => pattern.test(words)));
/** The lines of the routes that the app has stored, by their legs. @returns {Promise<Place[][]>} */
const routes = () =>
  page.evaluate(() => {
    // The key of a leg names both ends, and the first leg has no start.
    const legs = Object.entries(JSON.parse(localStorage.getItem('hexcab.mine.routes') ?? '{}'));
    return legs.toSorted(([a], [b]) => a.length - b.length).map(([, route]) => route.line);
  });
/** @param {Place} from @param {Place} to @returns {Promise<Place[]>} */
const lineBetween = (from, to) =>
  until('a route', async () => {
    const { line } = await city.call(`/v1/route?city=sf&from=${from.lat},${from.lon}&to=${to.lat},${to.lon}`, driver);
    return line.length > 0 && line;
  });
let requests = 0;
page.on('request', (request) => (requests += Number(request.url().includes('turns=true'))));

const wrongWay = await lineBetween(rank, astray);
await page.goto(`${gateway}/drive/#token=${driver}`);
await tap(button('Go online'), page.getByText('You are online'));
const quote = await city.call('/v1/quotes', rider, { city: 'sf', pickup, dropoff });
const trip = await city.call('/v1/trips', rider, { quote_token: quote.token, payment_method: 'CASH' });
for (const label of ['Pickup', 'Destination']) await page.locator(`.offer-map [data-label="${label}"]`).waitFor();
await tap(button('Accept'), page.getByText('Drive to the rider'));

// The first turn is shown and spoken, and the route of the ride is there in advance.
await until('both routes', async () => (await routes()).length === 2);
await hears(/turn (left|right) onto \w/i);
assert.match(await banner.innerText(), /(ft|mi|Now)\s+Turn (left|right)\s+\w/);
await checkAccessibility(page, 'driver app, guidance', problems);

// Another app is explained before it opens.
await page.getByRole('link', { name: 'Navigate in other app' }).click();
await page.getByRole('dialog', { name: 'Another app pauses your position' }).waitFor();
await button('Stay here').click();

// A position that jumps causes no new route. A wrong turn does.
const [first, ride] = await routes();
const before = requests;
await phone.jump([astray, astray, dropoff, astray]);
// The app waits three seconds between requests.
await page.waitForTimeout(4_000);
assert.equal(requests, before);
await phone.drive(wrongWay);
await until('a new route', async () => (await routes())[0][0].lon !== first[0].lon);
await phone.drive((await routes())[0].slice(1));
await until('the end of the route', phone.stands);
await hears(/^You have reached the pickup$/);
await page.getByLabel('Go offline after this ride').check();

// The ride begins in a dead spot, and the page is loaded again in it.
await until('the stored app', () => page.evaluate(() => !!navigator.serviceWorker.controller));
await tap(button('I have arrived'), page.getByText('You are at the pickup'));
await page.context().setOffline(true);
await page.getByLabel('Rider’s start code').fill(trip.start_code);
await tap(button('Start the ride'), page.getByText('Drive to the destination'));
await page.reload();
await page.getByText('No connection. Guidance continues.').waitFor();
await hears(/turn (left|right) onto \w/i);
await phone.drive(ride);
await until('the end of the route', phone.stands);
await banner.getByText('You have reached the destination').waitFor();

await page.context().setOffline(false);
await tap(button('Complete the ride'), page.getByText('Ride completed'));
await button('Receipt for the passenger').waitFor();
await button('Continue').click();
await page.getByRole('heading', { name: 'You are offline' }).waitFor();
assert.deepEqual(await routes(), []);
assert.deepEqual(problems, []);
console.log('a guided ride works');
// This also ends the browser.
process.exit(0);
