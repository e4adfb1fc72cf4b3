// Follows an engineer from the start page of a test city into a rush hour, and searches the manual:
//   node services/web/tests/engineering.mjs GATEWAY
// The test of the scenarios calls this (e2e/tests/scenarios/console.rs).
import assert from 'node:assert/strict';
import { useBlankMap } from './blank-map.mjs';
import { drawSeldom, launch, quick, sizes } from './browser.mjs';
import { checkAccessibility, explainFailure, watch } from './checks.mjs';

/** Questions of an engineer, an owner and an SRE, and the pages that answer them. */
const QUESTIONS = {
  'surge multiplier': 'concepts/surge.html',
  'dead letters': 'concepts/events.html',
  'night tariff': 'fleet/tariffs.html',
  'pay drivers': 'fleet/payouts.html',
  'postgresql failover': 'operate/databases.html',
  'restore backup': 'operate/backup.html',
};
const FIRST_RESULTS = 5;

const [gateway] = process.argv.slice(2);
const { test_city: signIn } = await (await fetch(`${gateway}/visit.json`)).json();
const browser = await launch();
const problems = [];
const page = await browser.newPage({ viewport: sizes.wide, ...quick });
await page.addInitScript(drawSeldom);
await useBlankMap(page);
watch(page, { gateway, problems, name: 'engineering', isAllowed: (request) => request.url().startsWith(`${signIn}/console`) });
explainFailure(page, problems);

await page.goto(`${gateway}/`);
await page.getByRole('link', { name: /^Engineering/ }).click();
await page.getByText('No surge anywhere.').waitFor();
await page.getByRole('button', { name: 'Start a rush hour' }).click();
await page.getByRole('cell', { name: 'OfferAccepted' }).first().waitFor();
// Riders count only after they have waited for two minutes.
await page.getByText(/^Cells with surge: \d/).waitFor({ timeout: 300_000 });
// On a busy machine, the spans of the newest trip can arrive after the page has asked for them.
for (let tries = 1; ; tries++) {
  try {
    await page.locator('summary', { hasText: 'POST /v1/quotes' }).first().click({ timeout: 10_000 });
    await page.getByRole('cell', { name: 'pricing', exact: true }).first().waitFor({ timeout: 10_000 });
    break;
  } catch (error) {
    if (tries === 10) throw error;
    await page.getByRole('button', { name: 'Refresh' }).click();
  }
}
await checkAccessibility(page, 'engineering', problems);
await page.getByRole('button', { name: 'Stop the rush hour' }).click();
await page.getByRole('button', { name: 'Start a rush hour' }).waitFor();

await page.getByRole('link', { name: 'gRPC API' }).click();
await page.getByRole('heading', { name: 'The gRPC APIs' }).waitFor();
await page.goto(`${gateway}/manual/concepts/surge.html`);
assert.ok(await page.getByRole('img', { name: 'Diagram' }).evaluate((image) => image.naturalWidth > 0), 'the diagram is not drawn');
for (const [question, answer] of Object.entries(QUESTIONS)) {
  await page.goto(`${gateway}/manual/?search=${encodeURIComponent(question)}`);
  const results = page.locator('#mdbook-searchresults a');
  await results.first().waitFor();
  const links = await results.evaluateAll((all) => all.map((link) => link.pathname));
  assert.ok(links.slice(0, FIRST_RESULTS).includes(`/manual/${answer}`), `${question}: ${links.join(' ')}`);
}

const uncompressed = await fetch(`${gateway}/manual/`, { headers: { 'accept-encoding': 'identity' } });
assert.equal(uncompressed.headers.get('content-encoding'), null);
assert.match(await uncompressed.text(), /The hexcab manual/);
assert.equal((await fetch(`${gateway}/manual/missing.html`)).status, 404);

await browser.close();
assert.deepEqual(problems, []);
