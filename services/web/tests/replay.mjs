// Watches a synthetic evening in the console: node services/web/tests/replay.mjs
// It needs no city. The test of the scenarios calls this (e2e/tests/scenarios/console.rs).
import assert from 'node:assert/strict';
import { useBlankMap } from './blank-map.mjs';
import { drawSeldom, launch, quick, sizes } from './browser.mjs';
import { until } from './page.mjs';
import { Recording } from './recording.mjs';
import { origin, serve } from './synthetic.mjs';

const browser = await launch();
const page = await browser.newPage({ viewport: sizes.wide, ...quick });
await page.addInitScript(drawSeldom);
await useBlankMap(page);
// A busy machine needs long for each step.
page.setDefaultTimeout(120_000);
await serve(page, 1);
// The city's clock was set back for a second, so the second part begins before the end of the first one.
const recording = new Recording({ drivers: 3, count: 2, overlap: 6_000 });
await recording.serve(page);
const play = page.getByRole('button', { name: 'Play', exact: true });
/** Waits until the replay has stopped at this time. It may run for a moment only. */
const stopsAt = (time) =>
  until(async () => (await page.locator('.replay-time strong').textContent()) === time && (await play.isVisible()), `the replay does not stop at ${time}`);

recording.missing.add(1);
await page.goto(`${origin}/console/replay?time=2008-05-30T17:04:00Z&rate=60#token=any`);
await play.click();
// A part that is missing pauses the replay, and it goes on when the part is there.
const tryAgain = page.getByRole('button', { name: 'Try again' });
await tryAgain.waitFor();
await play.waitFor();
recording.missing.clear();
// Meanwhile another part was recorded.
recording.count = 3;
await tryAgain.click();
await stopsAt('10:14:55');
assert.deepEqual(new Set(recording.asked), new Set([0, 1, 2]));
// At the end, it looks for more.
recording.count = 4;
await play.click();
await stopsAt('10:19:55');
// One key plays the last ten minutes.
await page.getByRole('combobox', { name: 'Speed' }).selectOption('1');
await page.keyboard.press('1');
await page.locator('.replay-time strong').getByText(/^10:(09|1[0-8])/).waitFor();
await page.getByRole('button', { name: 'Pause', exact: true }).waitFor();
console.log('the replay goes on');
// This also ends the browser.
process.exit(0);
