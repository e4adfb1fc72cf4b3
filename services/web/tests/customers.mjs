// A clinic becomes a customer, and a dispatcher books a ride on its account. console.mjs calls this with an open page.
import assert from 'node:assert/strict';
import { openPage } from './page.mjs';

export async function bookOnAccount(page, check) {
  const digits = String(Math.floor(Math.random() * 10_000)).padStart(4, '0');
  const clinic = `<i>Clinic</i> ${digits}`;
  const dialog = page.getByRole('dialog');
  await openPage(page, 'Customers');
  await page.getByRole('button', { name: 'Add a customer…' }).click();
  for (const [label, value] of [['Company', clinic], ['Street and number', '1 Main St'], ['Post code', '94105'], ['Country', 'US']]) await dialog.getByLabel(label, { exact: true }).fill(value);
  await dialog.getByRole('button', { name: 'Add', exact: true }).click();
  await page.getByRole('button', { name: 'Custom fields: Change…' }).click();
  await dialog.getByRole('button', { name: 'Add a field' }).click();
  for (const [label, value] of [['Name', 'Patient'], ['Pattern (optional)', 'P-[0-9]+'], ['Example', 'P-1']]) await dialog.getByLabel(label, { exact: true }).fill(value);
  await dialog.getByRole('button', { name: 'Save' }).click();
  await page.getByText('such as P-1').waitFor();
  await dialog.waitFor({ state: 'detached' });
  await check('a customer');

  // Visitacion Valley is too far from the drivers of other scenarios for an offer.
  await page.goto(new URL('/console/book?pickup=37.7130,-122.4080&dropoff=37.7650,-122.4219', page.url()).href);
  const phone = page.getByLabel('Phone number of the caller');
  await phone.and(page.locator(':focus')).waitFor();
  await phone.fill(`+1707555${digits}`);
  await phone.press('Enter');
  await page.getByText('No previous bookings').waitFor();
  await page.getByLabel('Bill to account').selectOption({ label: clinic });
  const patient = page.getByLabel('Patient', { exact: true });
  await patient.fill('42');
  assert.equal(await patient.evaluate((input) => input.validationMessage), 'Use the format P-1.');
  await patient.fill('P-42');
  await page.getByRole('button', { name: /^Book for/ }).click();
  await page.getByRole('link', { name: 'View trip' }).click();
  await page.getByRole('link', { name: clinic }).waitFor();
  await page.getByText('P-42').waitFor();
  // The form of an edit has the payer and their fields.
  await page.getByRole('link', { name: 'Edit the booking' }).click();
  await page.getByText('The price stays').waitFor();
  assert.equal(await patient.inputValue(), 'P-42');
  await patient.fill('P-43');
  await page.getByLabel('Note for the driver').fill('Second door');
  await check('an edit');
  await page.getByRole('button', { name: 'Save changes' }).click();
  await page.getByText('P-43').waitFor();
  await page.getByText('Second door').waitFor();
  await page.getByRole('button', { name: 'Cancel the trip…' }).click();
  await page.getByLabel('Reason').fill('they stay');
  await page.getByLabel('Reason').press('Enter');
  await page.getByText('The trip is cancelled').waitFor();
  await page.getByRole('button', { name: 'Settle the trip…' }).click();
  await page.getByLabel('Fare').fill('999');
  await page.getByLabel('Reason').fill('a typing error');
  await page.getByLabel('Reason').press('Enter');
  await page.getByLabel('The fare is right').waitFor();
  await check('a settlement');
  await page.keyboard.press('Escape');
}
