// What must hold on every page: no errors, no request to another host, and no violation that axe finds.
import { readFile } from 'node:fs/promises';
import { sizes } from './browser.mjs';

const axe = await readFile(new URL('../node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');

/** Adds to `problems` what goes wrong on a page from now on. `isAllowed` is asked about requests to other hosts. */
export function watch(page, { gateway, problems, name, isAllowed = () => false }) {
  // A busy machine needs long for each step.
  page.setDefaultTimeout(120_000);
  page.on('request', (request) => {
    const url = new URL(request.url());
    // The apps of a test city ask its sign-in server for codes and drivers.
    const isTestCity = url.hostname === new URL(gateway).hostname && /^\/v1\/(codes|drivers|rush-hour)\b/.test(url.pathname);
    if (url.protocol.startsWith('http') && url.origin !== gateway && !isTestCity && !isAllowed(request)) problems.push(`${name}: a request to ${url.origin}`);
  });
  page.on('pageerror', (error) => problems.push(`${name}: ${error.stack}`));
  page.on('console', (message) => {
    // The browser also logs answers of the API, such as "this driver has no bank account", and a network that a test has turned off.
    const isAnswer = /status of [45]\d\d/.test(message.text()) && message.location().url.includes('/v1/');
    const isOffline = message.text().includes('INTERNET_DISCONNECTED');
    if (message.type() === 'error' && !isAnswer && !isOffline) problems.push(`${name}: ${message.text()}`);
  });
}

/** When a step fails, prints what the page shows. */
export function explainFailure(page, problems) {
  process.on('uncaughtException', async (failure) => {
    console.error(failure, problems, page.url(), await page.innerText('body').catch(() => ''));
    if (pictures) await page.screenshot({ path: `${pictures}/failure.png` }).catch(() => undefined);
    process.exit(1);
  });
}

/** How pages are checked: on a desk in the evening, and on a phone in the sun. */
const VIEWS = [
  ['wide', 'dark'],
  ['narrow', 'light'],
];
const OTHER_VIEWS = [
  ['wide', 'light'],
  ['narrow', 'dark'],
];
/** A folder for pictures of all pages in all views, for somebody who looks at the design. */
const pictures = process.env.HEXCAB_PICTURES;

/** Adds to `problems` what axe finds. The page keeps its size. */
export async function checkAccessibility(page, name, problems) {
  const size = page.viewportSize();
  for (const [view, colorScheme] of pictures ? [...VIEWS, ...OTHER_VIEWS] : VIEWS) {
    await page.setViewportSize(sizes[view]);
    await page.emulateMedia({ colorScheme });
    await page.locator(`html[data-theme="${colorScheme}"]`).waitFor({ state: 'attached' });
    // The page's policy forbids to add a script to it, but not to evaluate one from outside.
    if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(axe);
    const violations = await page.evaluate(async () => (await globalThis.axe.run({ reporter: 'no-passes' })).violations);
    for (const { id, nodes } of violations) problems.push(`${name}, ${view}, ${colorScheme}: ${id}: ${nodes.map((node) => node.html).join(' ')}`);
    if (pictures) await page.screenshot({ path: `${pictures}/${name.replaceAll(/\W+/g, '-')}-${view}-${colorScheme}.png`, fullPage: true });
  }
  await page.setViewportSize(size);
}
