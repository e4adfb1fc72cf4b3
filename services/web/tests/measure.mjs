// Measures how long the first map takes, and how much of one core's time the page's main thread needs while many drivers move:
//   node services/web/tests/measure.mjs [DRIVERS] [SECONDS] [RATE]
// With a RATE, a replay of a recorded evening runs this many times as fast as the city did.
// Chromium counts the time of all tasks of the main thread (Performance.getMetrics). The drawing itself happens in another
// process. The measurement fails if the vehicles are not drawn.
import { launch, sizes } from './browser.mjs';
import { Recording } from './recording.mjs';
import { origin, serve } from './synthetic.mjs';

const [drivers = 5000, seconds = 20, rate] = process.argv.slice(2).map(Number);
const browser = await launch();
const page = await browser.newPage({ viewport: sizes.wide });
await serve(page, drivers);
if (rate) await new Recording({ drivers, count: 48 }).serve(page);
const devtools = await page.context().newCDPSession(page);
await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
await page.goto(rate ? `${origin}/console/replay?time=2008-05-30T18:00:00Z&rate=${rate}#token=any` : `${origin}/console/map#token=any`);
await page.getByRole('button', { name: /^Available \d{2,}/ }).waitFor();
// Two frames later, the first vehicles are on the screen.
const first = await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now())))));

async function read() {
  const { metrics } = await devtools.send('Performance.getMetrics');
  const value = (name) => metrics.find((metric) => metric.name === name).value;
  return { busy: value('TaskDuration'), script: value('ScriptDuration'), heap: value('JSHeapUsedSize') };
}

// On a busy machine the page also waits for its turn, so its own processor time tells more.
const { busy: firstBusy } = await read();
const wait = (ms) => new Promise((done) => setTimeout(done, ms));
if (rate) await page.getByRole('button', { name: 'Play', exact: true }).click();
// The start of the page does not count.
await wait(5000);
const picture = await page.screenshot();
const [before, began] = [await read(), performance.now()];
await wait(seconds * 1000);
const [after, real] = [await read(), (performance.now() - began) / 1000];
if (picture.equals(await page.screenshot())) throw new Error('the vehicles do not move');
const share = (name) => `${(((after[name] - before[name]) / real) * 100).toFixed(1)} %`;
console.log(`first map after ${(first / 1000).toFixed(1)} s, of which the main thread was busy for ${firstBusy.toFixed(1)} s`);
const what = rate ? `replay of ${drivers} drivers at ${rate}×` : `${drivers} drivers who move every second`;
console.log(`${what}, ${seconds} s: main thread ${share('busy')} (scripts ${share('script')}), heap ${Math.round(after.heap / 1e6)} MB`);
// This also ends the browser.
process.exit(0);
