// Looks at a trip that has ended, and at its replay. console.mjs calls this with an open page.
import { until } from './page.mjs';

/** How much of the trip is watched until its end, in seconds. */
const REST_S = 60;

export async function lookAtPast(page, check, { gateway, trip, hasTraces }) {
  /** The part of the address that says which time is shown. */
  const time = (name = 'time') => Date.parse(new URL(page.url()).searchParams.get(name));

  await page.goto(`${gateway}/console/trips/${trip}`);
  await page.getByRole('row', { name: /^Quoted price/ }).waitFor();
  await page.getByRole('row', { name: /^Base fare/ }).waitFor();
  await page.getByText('En route').first().waitFor();
  await page.getByRole('button', { name: 'Show the trace' }).click();
  if (hasTraces) {
    await page.locator('summary', { hasText: 'POST /v1/quotes' }).click();
    await page.getByRole('cell', { name: 'pricing', exact: true }).first().waitFor();
  } else await page.getByText('set traces.jaeger').waitFor();
  await check('past trip');

  await page.getByRole('link', { name: 'Replay this trip' }).click();
  const play = page.getByRole('button', { name: 'Play', exact: true });
  await play.waitFor();
  await until(() => time() > 0, 'the address has no time');
  const [begin, end] = [time(), time('until')];
  await page.getByRole('combobox', { name: 'Speed' }).selectOption('60');
  await play.click();
  await until(() => time() > begin, 'the replay does not play');
  // The city's clock can be fast, and the trip hours long.
  const slider = page.getByRole('slider', { name: 'Time' });
  const [min, step] = [Number(await slider.getAttribute('min')), Number(await slider.getAttribute('step'))];
  await slider.fill(String(min + Math.max(0, Math.floor((end / 1000 - REST_S - min) / step)) * step));
  // It stops at the end of the trip.
  await play.waitFor();
  await check('replay');
  // The keyboard moves the time.
  await slider.focus();
  await page.keyboard.press('Home');
  // The recording of a city that had just started can begin after the trip.
  await until(() => time() <= Math.max(begin, min * 1000), 'the replay has not gone back');
}
