// Drives two cash rides through a dead spot on a small phone: one that is delivered after a new sign-in, and one that the office has ended.
//   node services/web/tests/dead-spot.mjs GATEWAY SIGN_IN [chromium|firefox|webkit]
// The scenarios run it in Chromium, and `./dev browsers-test` in the others.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { setTimeout as wait } from 'node:timers/promises';
import { City, until } from './city.mjs';
import { engines } from './engines.mjs';
import { phoneNetwork } from './phone-network.mjs';

const [gateway, signIn, engine = 'chromium'] = process.argv.slice(2);
const rank = { lat: 37.7752, lon: -122.4232 };
const pickup = { lat: 37.7793, lon: -122.4193 };
// The car jumps there. After a longer jump, its track would contradict the arrival.
const dropoff = { lat: 37.7815, lon: -122.4182 };
const city = new City(gateway, signIn);
const [operator, rider, driver] = await Promise.all(['operator', 'rider', 'driver'].map((role) => city.token(role)));
const network = await phoneNetwork(gateway);
const phone = await engines[engine]();

const run = (script, argument) => phone.evaluate(`(${script})(${JSON.stringify(argument)})`);
// The app reloads itself when its session has ended.
const text = () => run(() => document.body.innerText).catch(() => '');
const sees = (pattern) => until(pattern, async () => pattern.test(await text()));
const driveTo = (place) => run((to) => localStorage.setItem('gps', JSON.stringify(to)), place);
const tap = (name) => until(`a tap on ${name}`, () => run(click, name));
process.on('uncaughtException', async (failure) => {
  console.error(failure, await text());
  process.exit(1);
});

function click(name) {
  const button = [...document.querySelectorAll('button:enabled')].findLast((one) => one.innerText.trim() === name);
  button?.click();
  return !!button;
}

function enterCode(code) {
  const field = [...document.querySelectorAll('input.code')].at(-1);
  field.value = code;
  field.dispatchEvent(new Event('input'));
}

function isInView(selector) {
  const { top, bottom } = document.querySelector(selector).getBoundingClientRect();
  return top >= 0 && bottom > top && bottom <= innerHeight;
}

async function picture(name) {
  if (!process.env.HEXCAB_PICTURES) return;
  // The map draws its tiles.
  await wait(5_000);
  await writeFile(`${process.env.HEXCAB_PICTURES}/${engine}-${name}.png`, await phone.picture());
}

/** `step` is the text of the button for the next step. */
async function checkRideScreen(name, step) {
  await picture(name);
  assert.ok(await run(() => document.querySelector('.panel').offsetHeight <= Math.ceil(innerHeight / 2)), `${name}: the map has half of the screen`);
  assert.equal(await run(() => document.querySelector('.steps > button').innerText), step);
  assert.ok(await run(isInView, '.steps > button'), name);
}

async function acceptOrder() {
  const quote = await city.call('/v1/quotes', rider, { city: 'sf', pickup, dropoff });
  const trip = await city.call('/v1/trips', rider, { quote_token: quote.token, payment_method: 'CASH' });
  await sees(/New request.*Pickup now\s+Cash/s);
  await picture('offer');
  for (const part of ['.offer-map', '.terms', '.offer .main']) assert.ok(await run(isInView, part), part);
  await until('the acceptance', async () => !(await run(click, 'Accept')) && /Drive to the rider/.test(await text()));
  return trip;
}

async function arriveWithoutNetwork() {
  network.cut();
  await driveTo(pickup);
  await until('the position at the pickup', () => run(() => document.querySelector('.panel .main')?.innerText === 'I have arrived'));
  await tap('I have arrived');
  await sees(/Not sent yet: arrival.*You are at the pickup/s);
}

await phone.open(`${network.url}/drive/#token=${driver}`);
await driveTo(rank);
await tap('Go online');
await sees(/You are online/);
const ride = await acceptOrder();
await sees(/\d\smin, [\d.,]+\s(mi|ft)/);
await checkRideScreen('to-pickup', 'I have arrived');
await until('the stored app', () => run(() => !!navigator.serviceWorker.controller));
await arriveWithoutNetwork();
await checkRideScreen('at-pickup', 'Start the ride');
// Only the gateway can tell that this code is wrong.
await run(enterCode, ride.start_code === '1111' ? '2222' : '1111');
await tap('Start the ride');
await sees(/Drive to the destination/);
await checkRideScreen('riding', 'Complete the ride');
await driveTo(dropoff);
await until('the position at the destination', () => run(() => document.querySelector('.panel .main')?.innerText === 'Complete the ride'));
await tap('Complete the ride');
await sees(/Ride completed/);
await phone.open(`${network.url}/drive/?reloaded`);
const fare = (ride.fare.amount_minor / 100).toFixed(2);
await sees(new RegExp(`Not sent yet: arrival, start, end.*Collect .${fare} in cash`, 's'));
await picture('unsent');
await wait(6_000);

const { now: restoredAt } = await city.call('/v1/cities', rider);
// The session ends before the network is back.
await run(() => sessionStorage.clear());
await phone.open('about:blank');
network.restore();
await phone.open(`${network.url}/drive/?signed-out`);
// The sign-in shows before the app reloads itself, which would abort the next navigation.
await until('the reload', () => run(() => performance.getEntriesByType('navigation')[0].type === 'reload').catch(() => false));
await sees(/Sign in again to send/);
await picture('signed-out');
await phone.open(`${network.url}/drive/#token=${driver}`);
await sees(/Not accepted: start.*This code is wrong/s);
await picture('wrong-code');
await run(enterCode, ride.start_code);
await tap('Send again');
await sees(/Receipt for the passenger/);
const completed = await city.call(`/v1/trips/${ride.id}`, rider);
assert.deepEqual(completed.charge, ride.fare);
assert.ok(Date.parse(completed.ended_at) < Date.parse(restoredAt), `the ride ends at the tap, before ${restoredAt}: ${completed.ended_at}`);
await tap('Continue');
await tap('Go online');

const ended = await acceptOrder();
await arriveWithoutNetwork();
await city.call(`/v1/operator/trips/${ended.id}/end`, operator, { note: 'The driver does not respond.' });
// A step that is refused within seconds is no matter for the office.
await wait(25_000 / (await city.call('/v1/cities', rider)).speed);
network.restore();
await sees(/Not accepted: arrival.*ended or reassigned/s);
await until('the alert', async () => (await city.call('/v1/operator/alerts', operator)).alerts.some(({ trip, kind }) => trip === ended.id && kind === 'STEP_CONFLICT'));
for (const name of ['Discard', 'Continue', 'Go offline']) await tap(name);
await sees(/You are offline/);
console.log(`a ride through a dead spot works in ${engine}`);
process.exit(0);
