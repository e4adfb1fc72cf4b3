// Uses the driver app of a running city as a new driver does, until they could take their first ride, and checks the pages for
// accessibility. Another driver then has a ride from the street. rider.mjs has a whole ride that is ordered.
//   node services/web/tests/driver.mjs GATEWAY SIGN_IN PHONE
// SIGN_IN is the address where a test city returns codes and tokens. The scenarios call this (e2e/tests/scenarios/apps.rs).
import assert from 'node:assert/strict';
import { launch } from './browser.mjs';
import { explainFailure } from './checks.mjs';
import { City, readAs, until } from './city.mjs';
import { openDriverApp, tap } from './driver-app.mjs';
import { sendOwnPhoto } from './photos.mjs';
import { translatePage } from './translated.mjs';

const [gateway, signIn, phone] = process.argv.slice(2);
const pickup = { lat: 37.7793, lon: -122.4193 };
const dropoff = { lat: 37.7955, lon: -122.3937 };
const stop = { lat: 37.7879, lon: -122.4075 };
const problems = [];

const city = new City(gateway, signIn);
const [operator, rider] = [await city.token('operator'), await city.token('rider')];
const browser = await launch();
const app = await openDriverApp(browser, { gateway, problems, at: pickup, drawsMap: true });
const { page } = app;
explainFailure(page, problems);
await page.getByLabel('Your phone number').waitFor();
await app.checkAccessibility('signing in');
await app.signIn(phone, () => city.newCode(phone));
await page.getByText('You have not applied yet.').waitFor();
assert.ok(await app.button('Go online').isDisabled());
await app.apply({ first: 'Ana', last: 'Silva', plate: '7DRV123' });
await sendOwnPhoto(page);
await app.checkAccessibility('papers');

const me = await readAs(page, '/v1/driver/profile');
await city.call(`/v1/operator/drivers/${me.id}/approve`, operator, { version: me.version });
await page.getByRole('link', { name: 'Back' }).click();
await app.goOnline();
await page.getByText('$0.00 today').waitFor();
await app.checkAccessibility('waiting');

/** A rider orders a car, and returns the trip. */
async function order() {
  const quote = await city.call(`/v1/quotes`, rider, { city: 'sf', pickup, dropoff, stops: [{ ...stop, wait_s: 300 }], passengers: 3 });
  const places = { pickup_place: { name: 'City Hall', entrance: 'Polk Street door' }, stop_places: [{ name: 'Pharmacy' }] };
  return city.call(`/v1/trips`, rider, { quote_token: quote.token, ...places });
}
const trip = await order();
const dialog = page.getByRole('dialog', { name: 'New request' });
await dialog.waitFor();
for (const text of ['City Hall', '3 passengers', 'Pharmacy']) await dialog.getByText(text).waitFor();
assert.equal(await dialog.getByText('Polk Street door').count(), 0, 'the entrance is shown after the acceptance');
await app.checkAccessibility('a request');

// A request that the rider takes back stops ringing.
await city.call(`/v1/trips/${trip.id}/cancel`, rider, { reason: 'changed_mind' });
await dialog.waitFor({ state: 'detached' });

// A page that the browser translates goes on changing.
await page.evaluate(translatePage);
await page.getByRole('button', { name: '«Go offline»' }).click();
await page.getByText('«You are offline»').waitFor();
await page.getByText('You are online').waitFor({ state: 'detached' });

// A message from the office stays until the driver has read it, also when the phone has closed the page.
const message = 'Please come to the office on Monday.';
await city.call(`/v1/operator/drivers/${me.id}/messages`, operator, { text: message });
await page.getByText(message).waitFor();
await page.reload();
await page.getByText(message).waitFor();
await app.button('Got it').click();
await page.getByText(message).waitFor({ state: 'detached' });

// Another app reports the position with a key, which ends when the driver wants it.
await page.goto(`${gateway}/drive/settings`);
const key = page.getByText(`${gateway}/v1/traccar/pos_`);
await app.tap('Connect Traccar Client', key);
const address = await key.textContent();
await app.checkAccessibility('settings');
const report = () => fetch(`${address}?id=1&lat=${pickup.lat}&lon=${pickup.lon}&timestamp=${Math.floor(Date.now() / 1000)}`, { method: 'POST' });
const answer = await until('an answer to the position', async () => {
  const response = await report();
  return response.status < 503 ? response.json() : undefined;
});
assert.deepEqual(answer, { accepted: true, reason: null, detail: null });
await app.button('Disconnect: My phone').click();
await until('the end of the key', async () => (await report()).status === 401);

// The driver has a new number, and stays signed in.
const newPhone = phone.replace('+1415', '+1628');
await app.button('I have a new number').click();
await page.getByLabel('New phone number').fill(newPhone);
const codeForNumber = page.getByLabel('Code that we have sent');
await app.tap('Send a code to the new number', codeForNumber);
await codeForNumber.fill(await city.newCode(newPhone));
await app.checkAccessibility('a new number');
await app.tap('Change my number', page.getByText(`Your number is ${newPhone}`));

await app.button('Deutsch').click();
await page.getByRole('heading', { name: 'Einstellungen' }).waitFor();

// A driver without open trips deletes their account with a new code.
const before = await city.newCode(newPhone);
await app.button('Mein Konto löschen').click();
const code = page.getByLabel('Code, den wir');
await app.tap('Code zum Bestätigen senden', code);
await code.fill(await city.newCode(newPhone, before));
await app.checkAccessibility('deleting the account');
await app.tap('Mein Konto für immer löschen', page.getByText('Ihre Telefonnummer'));

// Another driver takes somebody from the street, sets their destination, and adds a toll.
const cab = await openDriverApp(browser, { gateway, problems, at: pickup, token: await city.token('driver') });
explainFailure(cab.page, problems);
await cab.goOnline();
await cab.page.getByText('Finding your location').waitFor({ state: 'hidden' });
await cab.tap('Street hail', cab.button('Start the ride'));
await cab.button('Start the ride').click();
await cab.page.getByText('Fare so far').waitFor();
await cab.checkAccessibility('a ride from the street');
await cab.button('Set destination').click();
await cab.page.getByLabel('Where to?').fill('Ferry Building');
await tap(cab.button('Ferry Building').first(), cab.page.getByText('Price of the whole ride'));
await cab.checkAccessibility('a new price');
await cab.tap('Confirm destination', cab.page.getByText('Drive to the destination'));
await cab.driveTo(dropoff);
await cab.page.getByText('Tolls and extras').click();
await cab.page.getByLabel('Toll (USD)').fill('8,75');
await cab.complete();
await cab.page.getByText('Including Toll $8.75.').waitFor();
await cab.tap('Receipt for the passenger', cab.page.getByRole('img', { name: 'QR code of the receipt' }));
await cab.checkAccessibility('the end of a ride');
await cab.button('Continue').click();
await cab.button('Go offline').click();
await cab.page.getByText('You are offline').waitFor();
assert.deepEqual(problems, []);
console.log('the driver app works');
// This also ends the browser.
process.exit(0);
