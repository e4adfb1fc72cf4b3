// What an owner looks at in the console: the day, the next payout, and the city. console.mjs calls this with an open page.
import { openPage } from './page.mjs';

export async function lookAsOwner(page, check) {
  await openPage(page, 'Today');
  await page.getByRole('button', { name: /^Revenue \$/ }).click();
  await page.getByRole('heading', { name: 'Revenue by hour' }).waitFor();
  await check('today');
  await page.getByRole('button', { name: 'Previous day' }).click();
  await page.getByText('Full day, compared with the day before').waitFor();

  await openPage(page, 'Payouts');
  await page.getByRole('button', { name: 'Pay the drivers…' }).click();
  await page.getByLabel('Accounts').selectOption('');
  await page.getByRole('button', { name: /^Pay \d+ drivers? \$/ }).or(page.getByText('No drivers can be paid')).waitFor();
  await page.getByRole('button', { name: 'Back' }).click();

  await openPage(page, 'City');
  await page.getByText('The books are balanced').first().waitFor();
  await page.getByText('Details for engineers').click();
  await page.getByRole('heading', { name: 'Dead letters' }).waitFor();
  await page.getByRole('region', { name: 'Effect of surge' }).getByRole('cell', { name: '1.0×' }).waitFor();
  await check('city');

  await page.getByRole('link', { name: 'Driving times' }).click();
  // The drivers of the scenarios wait at the pickup, and finish their rides at once.
  await page.getByText('Week of').or(page.getByText('Figures appear after the first completed rides')).waitFor();
  await page.getByText(/Learning needs a street graph|Every night, hexcab learns/).waitFor();
  await check('driving-times');
}
