// A member of a customer rides on its account. rider.mjs calls this with the open app of a rider.
import assert from 'node:assert/strict';
import { readAs, until } from './city.mjs';
import { openDriverApp, tap } from './driver-app.mjs';

/** A school with one member and a voucher. */
export async function addSchool(city, phone) {
  const operator = await city.token('operator');
  const school = await city.call('/v1/operator/customers', operator, {
    city: 'sf',
    title: `<i>School</i> ${phone.slice(-7)}`,
    address: { street: '3 Main St', post_code: '94105', town: 'San Francisco', country: 'US' },
    cost_centres: [{ code: 'A', title: 'Sports' }, { code: 'B', title: 'Music' }],
    fields: [{ label: 'Class', is_required: true }],
  });
  const path = `/v1/operator/customers/${school.id}`;
  await city.call(`${path}/members`, operator, { members: [{ contact: phone }] });
  const { code } = await city.call(`${path}/vouchers`, operator, { title: 'Open day', cost_centre: 'A', max_uses: 1 });
  return { ...school, voucher: code };
}

/** The rider is at `pickup`, has a card, and has saved `dropoff` as their work. Returns the completed trip. */
export async function rideOnAccount(page, { city, problems, check, school, pickup, dropoff }) {
  const button = (name) => page.getByRole('button', { name });
  const readTrip = async () => (await readAs(page, '/v1/trips')).trips.find((trip) => trip.billing);
  await page.goto(`${city.gateway}/ride/`);
  await button(/^Work /).click();
  await page.getByRole('button', { name: 'Personal', pressed: true }).waitFor();

  await button(/4242/).click();
  await button('I have a voucher').click();
  await page.getByLabel('Voucher code').fill(school.voucher);
  await tap(button('Use the voucher'), page.getByText(`${school.title} (Open day) pays`));

  await button('Business').click();
  await page.getByLabel('Cost centre').selectOption('B');
  await page.getByLabel('Class', { exact: true }).fill('7b');
  await check('a business ride');
  await button('Ride on this account').click();
  await page.getByText(`${school.title} pays · B · 7b`).waitFor();

  const driver = await openDriverApp(page.context().browser(), { gateway: city.gateway, problems, at: pickup, token: await city.token('driver') });
  await driver.goOnline();
  await tap(button(/^Order · \$/), page.getByRole('heading', { name: /Finding|Waiting for a driver/ }));
  await driver.answer();
  await driver.page.getByText('On account: collect nothing').waitFor();
  await driver.arrive();
  await driver.start(await page.locator('.code-row strong').textContent());
  const { id, billing } = await readTrip();
  assert.deepEqual([billing.cost_centre, billing.fields, billing.voucher], ['B', [{ label: 'Class', value: '7b' }], null]);
  await driver.driveTo(dropoff);
  // Far from the destination, the app would ask before it completes the ride.
  await until('the position at the destination', async () => {
    const { driver_position: at } = await readAs(page, `/v1/trips/${id}`);
    return at && Math.abs(at.lat - dropoff.lat) < 0.001;
  });
  await driver.complete();
  await driver.page.getByText('This ride is on account. Collect nothing.').waitFor();
  await page.getByRole('heading', { name: 'You have arrived' }).waitFor();
  await page.getByText('this ride is on account').waitFor();
  await button('Done').click();
  await driver.button('Continue').click();
  await driver.button('Go offline').click();
  await driver.page.getByText('You are offline').waitFor();
  await driver.page.close();
  return readTrip();
}
