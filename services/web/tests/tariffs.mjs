// An owner's work with prices and rules. The tariff begins on a later day, so the rides of other tests keep their prices.
import assert from 'node:assert/strict';
import { openPage } from './page.mjs';

export async function changePrices(page, check) {
  await openPage(page, 'Tariffs');
  await page.getByRole('button', { name: 'Add a tariff' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('button', { name: 'Night tariff' }).click();
  await dialog.getByLabel('Per mile').fill('2.01');
  await dialog.getByLabel('On a later date').check();
  // Six miles in twenty minutes, with 1.25 instead of 0.95 for a kilometre.
  await dialog.getByRole('listitem').filter({ hasText: /23:00.*\$22\.84.*\$25\.83/ }).waitFor();
  await check('a new tariff');
  await dialog.getByRole('button', { name: 'Add the tariff' }).click();
  await page.getByRole('region', { name: 'History' }).getByText('New tariff “Night tariff”').waitFor();
  await check('tariffs');
  await page.getByRole('button', { name: 'Undo…' }).click();
  await dialog.getByRole('button', { name: 'Undo', exact: true }).click();
  await page.getByText('The same fares apply at all times').waitFor();

  await page.getByRole('link', { name: 'Other rules' }).click();
  await page.getByRole('button', { name: 'Try different settings' }).click();
  const ahead = page.getByRole('textbox', { name: 'Advance booking limit' });
  assert.equal(await ahead.inputValue(), '7');
  await ahead.fill('14');
  // What is typed stays while the page loads the rules again. After the second answer, the first has been drawn.
  for (let loads = 0; loads < 2; loads += 1) await page.waitForResponse(/\/v1\/operator\/rules\?/);
  assert.equal(await ahead.inputValue(), '14');
  await check('rules');
  await page.getByRole('button', { name: 'Apply…' }).click();
  await dialog.getByText('14 days').waitFor();
  await dialog.getByRole('button', { name: 'Cancel' }).click();
}
