// A whole ride in two browsers: a rider orders it, and a driver drives them. An operator watches in the console. A second ride is on a
// customer's account, and the operator invoices it.
//   node services/web/tests/rider.mjs GATEWAY SIGN_IN RIDERS_PHONE DRIVERS_PHONE
// SIGN_IN is the address where a test city returns codes and tokens. The scenarios call this (e2e/tests/scenarios/apps.rs).
import assert from 'node:assert/strict';
import { useBlankMap } from './blank-map.mjs';
import { drawSeldom, launch, quick, sizes, tapEnter } from './browser.mjs';
import { addSchool, rideOnAccount } from './business.mjs';
import { checkAccessibility, explainFailure, watch } from './checks.mjs';
import { City, readAs, until } from './city.mjs';
import { openDriverApp, tap, waitOrTap } from './driver-app.mjs';
import { invoiceRide } from './invoices.mjs';

const [gateway, signIn, phone, driversPhone] = process.argv.slice(2);
const pickup = { lat: 37.7793, lon: -122.4193 };
const dropoff = { lat: 37.7955, lon: -122.3937 };
const problems = [];
const city = new City(gateway, signIn);
const operator = await city.token('operator');
const driversCode = await city.approvedDriver(driversPhone, operator);

const browser = await launch();
const context = await browser.newContext({
  viewport: sizes.narrow,
  locale: 'en-US',
  colorScheme: 'light',
  ...quick,
  geolocation: { latitude: pickup.lat, longitude: pickup.lon },
  permissions: ['geolocation'],
});
await context.addInitScript(drawSeldom);
await useBlankMap(context);
const page = await context.newPage();
// The rider enters their card on a page of the processor.
const isProcessor = (request) => request.isNavigationRequest() || (page.url().startsWith('http') && new URL(page.url()).origin !== gateway);
watch(page, { gateway, problems, name: 'rider app', isAllowed: isProcessor });

explainFailure(page, problems);
const check = (name) => checkAccessibility(page, `rider app, ${name}`, problems);
const button = (name) => page.getByRole('button', { name });
const heading = (name) => page.getByRole('heading', { name });

// Signing in.
await page.goto(`${gateway}/ride/`);
await page.getByLabel('Your phone number').fill('0171 23456');
await button('Continue').click();
await page.getByText('Begin with the country code').waitFor();
await check('signing in');
await page.getByLabel('Your phone number').fill(phone);
const codeField = page.getByLabel('Code of six digits');
await tap(button('Continue'), codeField);
await codeField.fill(await city.newCode(phone));
await waitOrTap(button('Continue'), heading('Where to?'));
await check('start');

// What an operator writes is shown as text.
const text = '<img src=x onerror=alert(1)> & "hello"';
const me = await readAs(page, '/v1/sessions/current');
await city.call(`/v1/operator/riders/${me.id}/messages`, operator, { text });
await page.getByText(text).waitFor();
await button('Got it').click();

// Work is saved with the keyboard, and then one tap away. Another destination is chosen on the map.
await button('Work Add').click();
await page.getByRole('combobox', { name: 'Address' }).fill('Ferry Bu');
await page.getByRole('option', { name: /Ferry Building/ }).first().waitFor();
await check('search');
await page.keyboard.press('Enter');
await button(/^Work .*Ferry Building/).click();
await heading('Your ride').waitFor();
await page.getByRole('link', { name: 'Back' }).click();
await page.getByRole('option', { name: 'Choose on the map' }).click();
await tap(button('Take me here'), page.getByRole('radio', { name: /Standard/ }));

// The price of a ride tomorrow at 5:30, and a card on the page of the processor. Afterwards the app still knows the time.
await button('Now').click();
await page.getByRole('combobox', { name: 'Day' }).selectOption({ label: 'Tomorrow' });
await page.getByLabel('Pickup time').fill('05:30');
await check('time');
await button('Use this time').click();
const testCard = page.getByRole('button', { name: /4242/ });
await tap(button('Add a card'), testCard);
await testCard.click();
await button(/^Book · \$/).waitFor();
await button(/5:30/).waitFor();
await page.locator('.price-lines dt', { hasText: 'Base fare' }).waitFor({ state: 'attached' });
await check('order');

// The answer to the order gets lost. The app sends the same order again, so there is one trip, which is cancelled for free.
const loseAnswer = async (route) => {
  await route.fetch({ timeout: 120_000 });
  await route.abort('internetdisconnected');
};
await page.route(`${gateway}/v1/trips`, loseAnswer, { times: 1 });
await button(/^Book · \$/).click();
await heading('Scheduled trips').waitFor();
assert.equal(await page.locator('.booked').getByRole('link').count(), 1);
await page.locator('.booked').getByRole('link').first().click();
await button('Cancel the trip').click();
await page.getByText('There is no cancellation fee.').waitFor();
await tap(button('Cancel, my plans have changed'), page.getByText('You have cancelled the trip'));

// The ride.
const driver = await openDriverApp(browser, { gateway, problems, at: pickup });
await driver.signIn(driversPhone, () => city.newCode(driversPhone, driversCode));
await driver.goOnline();
// With the fast clock of a test city, a position is too old just before the next one arrives. The app asks for cars at twice that
// interval, so all its requests can fall into these gaps. A page that is opened again asks at other moments.
const freeCar = page.getByRole('radio', { name: /Standard 4 seats · \d+\smin/ });
for (let tries = 1; ; tries++) {
  await page.goto(`${gateway}/ride/`);
  await button(/^Work /).click();
  if (await freeCar.waitFor({ timeout: 20_000 + tries * 1_000 }).then(() => true, () => false)) break;
  assert.ok(tries < 8, 'the app shows no free car');
}
await button('Options').click();
await page.getByRole('textbox', { name: 'Note to the driver' }).fill('At the back entrance');
await button('Stops and entrances').click();
await page.getByRole('textbox', { name: 'Entrance' }).first().fill('Gate 2');
await check('stops and entrances');
await button('Done').click();
await button(/^Order · \$/).click();
await heading(/Finding|Waiting for a driver/).waitFor();
// A busy machine can miss an offer, which lasts some seconds. Then the next one comes.
await until('an acceptance', async () => {
  if (await heading(/Arrives in|Your driver is on the way/).isVisible()) return true;
  return driver.button('Accept').click({ timeout: 5_000 }).then(() => false, () => false);
});
await page.getByText('7ABC123').waitFor();
await check('the driver comes');
// A tap on SOS asks first, also with the keyboard. Nothing is sent until the rider says so.
let alerts = 0;
await page.route('**/v1/sos', (route) => route.fulfill({ json: { stored: ++alerts > 0 } }));
await button('SOS').focus();
await tapEnter(page);
assert.equal(await page.getByRole('link', { name: 'Call 911' }).getAttribute('href'), 'tel:911');
assert.equal(alerts, 0);
await button('Alert the office').click();
await heading('The office has received your alert').waitFor();
await button('Close').click();
await page.unroute('**/v1/sos');
await button('Share my ride').click();
await button('Copy').waitFor();
await button('Close').click();
await button('Cancel the trip').click();
await page.getByText(/^(Cancellation is free|The cancellation fee|There is no cancellation fee)/).waitFor();
await check('cancel');
await button('Keep the trip').click();

const [trip] = (await readAs(page, '/v1/trips')).trips;
const watcher = await browser.newPage(quick);
watcher.setDefaultTimeout(120_000);
await watcher.goto(`${gateway}/console/trips/${trip.id}#token=${operator}`);
await watcher.getByText('Driver accepted').waitFor();
await watcher.close();
await driver.page.getByText('At the back entrance').waitFor();
await driver.page.getByText('Gate 2').waitFor();
await driver.checkAccessibility('on the way');
const way = await driver.page.getByRole('link', { name: 'Navigate' }).getAttribute('href');
// It leads to the pickup, or to the street next to it as soon as that is known.
assert.match(way, /^geo:37\.779\d+,-122\.4(19|20)\d+/);

// Without a network, the app still shows the code and the plate.
await page.evaluate(() => navigator.serviceWorker.ready);
await context.setOffline(true);
await page.reload();
await page.getByText('7ABC123').waitFor();
await page.getByText('No connection').waitFor();
assert.doesNotMatch(await page.locator('.way > span').first().innerText(), /^(Point on the map|$)/);
await context.setOffline(false);
await page.getByText('No connection').waitFor({ state: 'detached' });
await driver.page.context().setOffline(true);
await driver.page.getByText('No connection').waitFor();
// What the driver taps meanwhile is sent when the network is back.
await driver.button('I have arrived').click();
await driver.page.context().setOffline(false);
await driver.page.getByText('No connection').waitFor({ state: 'hidden' });
// A busy city can answer with an error.
const refusal = driver.page.getByRole('alert').filter({ hasNotText: 'No connection' });
await driver.page.getByText('You are at the pickup').or(refusal).first().waitFor();
await driver.arrive();
await driver.checkAccessibility('at the pickup');
await heading('Your driver is here').waitFor();
await check('the driver is here');
const code = await page.locator('.code-row strong').textContent();
await driver.page.getByLabel('Rider’s start code').fill(code === '0000' ? '1111' : '0000');
await driver.tap('Start the ride', driver.page.getByText('This code is wrong'));
await driver.start(code);
await heading(/Arriving at|You are on your way/).waitFor();
await check('on the way');

// Another destination, with its price first.
const searchFerry = async () => {
  await page.getByRole('combobox', { name: 'Destination' }).fill('Ferry Building');
  await page.getByRole('option', { name: /Ferry Building/ }).first().click();
};
await button('Change destination').click();
await searchFerry();
await page.getByText(/whole ride. Previously: \$/).waitFor();
await check('a new destination');
await tap(button('Confirm destination'), button('Order an extra cab'));
await driver.page.getByText('Ferry Building').first().waitFor();

// A second cab is for somebody else. The pickup has its entrance again.
await button('Order an extra cab').click();
await searchFerry();
await page.locator('.chosen-options', { hasText: 'Gate 2' }).waitFor();
await button('Enter the passenger’s name').click();
await page.getByLabel('Passenger name').fill('Maria');
await check('somebody else');
await button('Use this passenger').click();
await button(/^Order · \$/).click();
await page.getByRole('button', { name: /^Maria/, pressed: true }).waitFor();
await check('two trips');
await button(/^You Passenger on board/).click();
await heading(/Arriving at|You are on your way/).waitFor();
await button(/^Maria/).click();
await button('Cancel the trip').click();
await tap(button('Cancel, my plans have changed'), heading(/Arriving at|You are on your way/));

await driver.driveTo(dropoff);
await until('the position at the destination', async () => {
  const view = await readAs(page, `/v1/trips/${trip.id}`);
  return view.driver_position && Math.abs(view.driver_position.lat - dropoff.lat) < 0.001;
});
await driver.complete();
await driver.checkAccessibility('the end of a ride');

// After the ride.
await heading('You have arrived').waitFor();
await page.getByRole('radio', { name: '5 stars' }).check({ force: true });
await tap(page.getByRole('button', { name: /^\$/ }).first(), page.getByText(/^Your tip/));
const receipt = page.getByRole('link', { name: 'Receipt' });
await receipt.waitFor();
await page.getByLabel('Block this driver').check();
await page.getByText('You will not be matched again').waitFor();
await check('the end of a ride');
await city.call(await receipt.getAttribute('href'));
const sameRider = await ridersToken();
await until('the rating', async () => (await city.call(`/v1/trips/${trip.id}/rating`, sameRider)).stars === 5);
await button('Done').click();
await heading('Where to?').waitFor();

/** The rider on another device. */
async function ridersToken() {
  const before = await city.newCode(phone);
  await city.call('/v1/sign-in/code', undefined, { phone, role: 'RIDER' });
  return (await city.call('/v1/sign-in', undefined, { phone, role: 'RIDER', code: await city.newCode(phone, before) })).access_token;
}

// The other pages.
await page.getByRole('link', { name: 'Menu' }).click();
await page.getByRole('switch', { name: 'Notifications' }).waitFor();
await check('account');
await page.getByRole('link', { name: 'Payment' }).click();
await page.getByText('•••• 4242').waitFor();
await check('payment');
await page.getByRole('link', { name: 'Back' }).click();
await page.getByRole('link', { name: 'Your trips' }).click();
await page.getByRole('link', { name: /\$/ }).click();
await page.getByText('Paid with').waitFor();
await receipt.waitFor();
await check('an earlier trip');
// Right after a ride, its receipt takes a moment.
await page.route('**/receipt', (route) => route.abort('internetdisconnected'));
await page.reload();
await page.getByRole('button', { name: 'Receipt', disabled: true }).waitFor();
await check('a trip without its receipt');
await page.unroute('**/receipt');
await receipt.waitFor();

// The rider has blocked the first driver, so another one gets this ride.
const school = await addSchool(city, phone);
const schoolTrip = await rideOnAccount(page, { city, problems, check, school, pickup, dropoff });

await page.goto(`${gateway}/ride/account`);
await button('Deutsch').click();
await tap(button('Abmelden'), page.getByText('Ihre Telefonnummer'));
// The next person who uses the phone finds nothing of the rider.
const stored = () => page.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith('hexcab.mine.')).length);
await until('an empty storage', () => stored().then((count) => count === 0, () => false));
await page.close();

// What the driver has earned, and where it is paid.
await driver.button('Continue').click();
await driver.button('Go offline').click();
await driver.page.getByText('You are offline').waitFor();
await driver.page.goto(`${gateway}/drive/earnings`);
await waitOrTap(driver.button('Try again'), driver.page.getByText('1 trip').first());
await driver.checkAccessibility('earnings');
await driver.button('Add an account').click();
await driver.page.getByLabel('Account holder').fill('Ana Silva');
await driver.page.getByLabel('IBAN', { exact: true }).fill('DE89 3704 0044 0532 0130 00');
await driver.tap(/^Save$/, driver.page.getByText('number ending in'));
await driver.page.close();

await invoiceRide(browser, { city, problems, customer: school, trip: schoolTrip });
assert.deepEqual(problems, []);
console.log('the rider app works');
// This also ends the browser.
process.exit(0);
