// The work of a dispatcher and of a fleet in the console. console.mjs calls this with an open page.
import assert from 'node:assert/strict';
import { openPage } from './page.mjs';

function keyboardOf(page) {
  const type = async (text) => {
    await page.keyboard.type(text);
    await page.keyboard.press('Enter');
  };
  const focused = (label) => page.getByLabel(label, { exact: true }).and(page.locator(':focus')).waitFor();
  return { type, focused };
}

/** Books a ride for a caller with the keyboard only, and cancels it. Pages show what people typed as text. */
export async function bookForCaller(page, check) {
  const name = '<b>Ana</b>';
  // The riders and drivers of other scenarios have the area codes 415 and 628.
  const phone = `+1510555${String(Math.floor(Math.random() * 10_000)).padStart(4, '0')}`;
  const { type, focused } = keyboardOf(page);
  await page.keyboard.press('b');
  await focused('Phone number of the caller');
  await type(phone);
  await page.getByText('No previous bookings').waitFor();
  await focused('Name');
  await type(name);
  await focused('Pickup');
  // Visitacion Valley is too far from the drivers of other scenarios for an offer.
  await type('37.7130, -122.4080');
  await focused('Destination');
  await page.keyboard.type('16th & valencia');
  await page.getByRole('option', { name: /Valencia/ }).first().waitFor();
  await check('an address');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: /^Book for/ }).and(page.locator(':focus')).waitFor();
  await page.keyboard.press('Enter');
  await page.getByText(`Booked for ${name}`).waitFor();
  await check('a booking');

  // The number now has a rider, and their last addresses.
  await focused('Phone number of the caller');
  await type(phone);
  await page.getByRole('link', { name }).waitFor();
  await page.getByRole('option', { name: /Valencia/ }).waitFor();

  await page.getByRole('link', { name: 'View trip' }).click();
  await page.getByRole('button', { name: 'Cancel the trip…' }).click();
  await page.getByLabel('Reason').fill('they called again');
  await check('a dialog');
  await page.getByLabel('Reason').press('Enter');
  await page.getByText('The trip is cancelled').waitFor();
}

/** A hotel with a national number orders two cabs: one with a stop, and one without a destination. Both are cancelled. */
export async function bookForHotel(page, check) {
  const phone = `(628) 556-${String(Math.floor(Math.random() * 10_000)).padStart(4, '0')}`;
  const { type, focused } = keyboardOf(page);
  const book = async (button, passenger) => {
    await page.getByRole('button', { name: button }).and(page.locator(':focus')).waitFor();
    await page.keyboard.press('Enter');
    await page.getByText(`Booked for ${passenger}`).waitFor();
  };
  await openPage(page, 'Book');
  await focused('Phone number of the caller');
  await type(phone);
  await focused('Name');
  await type('Hotel Bay');
  await type('37.7130, -122.4080');
  await focused('Destination');
  await page.keyboard.type('Ferry Building');
  await page.getByRole('option', { name: /Ferry Building/ }).first().click();
  await page.getByText('Entrances').click();
  await page.getByLabel('Note at the pickup').fill('ring twice');
  await page.getByText('Stops', { exact: true }).click();
  await page.getByRole('button', { name: 'Add a stop' }).click();
  await focused('Stop 1');
  await type('37.7650, -122.4219');
  await focused('Wait, min');
  await type('5');
  await page.getByText('Other passenger').click();
  await page.getByLabel('Passenger name').fill('Ms Gruber');
  await check('an order with a stop');
  await page.getByLabel('Passenger name').press('Enter');
  await book(/^Book for/, 'Ms Gruber');

  await page.getByRole('button', { name: 'Another cab for this caller' }).click();
  await focused('Passenger name');
  await type('Mr Huber');
  await focused('Destination');
  await page.getByRole('option', { name: /Ferry Building/ }).waitFor();
  await page.keyboard.press('ArrowUp');
  await page.keyboard.press('Enter');
  await book('Book without a destination', 'Mr Huber');
  await check('two cabs');

  const trips = await page.getByRole('link', { name: 'View trip' }).evaluateAll((links) => links.map((link) => link.href));
  for (const [at, facts] of [['Mr Huber', 'ring twice', 'No destination'], ['Ms Gruber', 'The car waits 5 min', 'Ferry Building']].entries()) {
    await page.goto(trips[at]);
    for (const fact of ['Hotel Bay', ...facts]) await page.locator('.facts').getByText(fact).waitFor();
    await page.getByRole('button', { name: 'Cancel the trip…' }).click();
    await page.getByLabel('Reason').fill('they walk');
    await page.getByLabel('Reason').press('Enter');
    await page.getByText('The trip is cancelled').waitFor();
  }
}

/** Imports a driver from a file with a mistake, enters what is missing, and gives them a new phone number. */
export async function lookAfterFleet(page, check) {
  const digits = String(Math.floor(Math.random() * 10_000)).padStart(4, '0');
  const file = `phone;first_name;insurance_number;insurance_expires\n+1650555${digits};Mei;P-1;2099-01-31\n+14155550199;Tom;P-2;soon\n`;
  await openPage(page, 'Drivers');
  await page.getByRole('link', { name: 'Import drivers' }).click();
  await page.getByLabel('CSV file').setInputFiles({ name: 'fleet.csv', mimeType: 'text/csv', buffer: Buffer.from(file) });
  await page.getByRole('button', { name: 'Check the file' }).click();
  await page.getByText('Nothing has changed yet: 1 new').waitFor();
  await page.getByRole('button', { name: 'Import', exact: true }).click();
  await page.getByText('1 imported, 0 existing').waitFor();
  await page.getByText('insurance_expires is "soon", expected a date').waitFor();
  // The lines without a mistake need an answer of the gateway.
  const imported = page.getByRole('link', { name: 'Mei' });
  await imported.waitFor();
  await check('an import');
  await imported.click();
  await page.getByText('No earnings or payments').waitFor();
  await page.getByText('No bank account on file', { exact: false }).waitFor();
  await check('a driver');
  await page.getByRole('button', { name: 'Add document…' }).click();
  await page.getByLabel(/^Type/).fill('Driving licence');
  await page.getByLabel('Number', { exact: true }).fill('D1234567');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved and approved.').waitFor();
  await page.getByRole('button', { name: 'Change the phone number' }).click();
  await page.getByLabel('New phone number').fill(`+1 (669) 555-${digits}`);
  await page.getByLabel('Reason').fill('They have a new phone.');
  await check('a new number');
  await page.getByRole('button', { name: 'Change the number' }).click();
  await page.getByText(`Mei now signs in with +1669555${digits}.`).waitFor();

  await page.getByRole('link', { name: 'All drivers' }).click();
  await page.getByLabel('Find a driver').fill(`+1669555${digits}`);
  await page.getByRole('cell', { name: 'Mei' }).waitFor();
  assert.match(page.url(), new RegExp(`555${digits}`));
  await check('drivers');
}
