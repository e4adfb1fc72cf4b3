// Watches a trip in the console of a running city:
//   node services/web/tests/live.mjs GATEWAY TOKEN TRIP
// TRIP has a driver on the way to the rider. The test of the scenarios calls this (e2e/tests/scenarios/console.rs).
import assert from 'node:assert/strict';
import { openPage, start, until } from './page.mjs';

const [gateway, token, trip] = process.argv.slice(2);
const { page, problems, check } = await start(gateway, token, 'wide', { drawsMap: true });
assert.ok(!page.url().includes('token'), 'the token stays in the address');

/** The colour of drivers on the way to a rider, on a dark map. */
const TO_RIDER = [230, 159, 0];
/** The colour of the bay, on a light map. */
const WATER = [201, 218, 228];

/**
 * How many pixels of the map have about this colour. At their edges, vehicles are mixed with the map. Lists are left of it, and alerts
 * and waiting riders, who can be there too, are covered.
 */
async function count(colour, within = 64) {
  const mask = [page.locator('.alerts, .waiting-mark, .notice')];
  const picture = (await page.screenshot({ clip: { x: 540, y: 150, width: 890, height: 640 }, mask })).toString('base64');
  return page.evaluate(
    async ([text, wanted, limit]) => {
      const image = await createImageBitmap(new Blob([Uint8Array.from(atob(text), (one) => one.charCodeAt(0))]));
      const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
      context.drawImage(image, 0, 0);
      const { data } = context.getImageData(0, 0, image.width, image.height);
      let found = 0;
      for (let at = 0; at < data.length; at += 4) if (wanted.every((value, part) => Math.abs(data[at + part] - value) < limit)) found++;
      return found;
    },
    [picture, colour, within],
  );
}

await openPage(page, 'Live map');
const toRider = page.getByRole('button', { name: /^En route [1-9]/ });
await toRider.waitFor();
// Only MapLibre's worker can read the city's map.
await until(async () => (await count(WATER, 3)) > 1000, 'the map of the city is not drawn');
await page.emulateMedia({ colorScheme: 'dark' });
await until(async () => (await count(TO_RIDER)) > 0, 'no driver on the way is drawn');
await toRider.click();
await until(async () => (await count(TO_RIDER)) === 0, 'hidden drivers are still drawn');
assert.match(page.url(), /hide=to-rider/);
await check('live map');

// An address without `/map` opens the map, too.
await page.goto(`${gateway}/console/?trip=${trip}`);
const details = page.getByRole('region', { name: 'Selected trip' });
await details.getByRole('heading', { name: 'Why this driver' }).waitFor();
assert.match(page.url(), /\/console\/map\?trip=/);
await details.getByText(/^Arrives \d?\d:\d\d/).waitFor();
await check('selected trip');
await details.getByRole('link', { name: 'View trip' }).click();
await page.getByText('Driver accepted').first().waitFor();
await page.getByText('chosen', { exact: true }).waitFor();
await check('trip');
await page.goBack();
await details.waitFor();
await page.keyboard.press('Escape');
await details.waitFor({ state: 'detached' });

await openPage(page, 'Trips');
await page.getByRole('cell', { name: 'Driver on the way' }).first().waitFor();
await check('trips');
assert.deepEqual(problems, []);
console.log('the live map works');
// This also ends the browser.
process.exit(0);
