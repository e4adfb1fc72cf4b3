// Opens the console as an operator. `problems` gets everything that is wrong on its pages.
import assert from 'node:assert/strict';
import { useBlankMap } from './blank-map.mjs';
import { drawSeldom, launch, quick, sizes } from './browser.mjs';
import { checkAccessibility, explainFailure, watch } from './checks.mjs';

const UNTIL_MS = 180_000;

export async function until(holds, what) {
  const end = Date.now() + UNTIL_MS;
  while (!(await holds())) {
    assert.ok(Date.now() < end, what);
    await new Promise((done) => setTimeout(done, 200));
  }
}

/** Opens a page with the navigation. On a phone, some pages are in its menu. */
export async function openPage(page, name) {
  const link = page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name, exact: true });
  if (!(await link.isVisible())) await page.getByRole('button', { name: 'More', exact: true }).click();
  await link.click();
}

export async function start(gateway, token, size, { drawsMap = false } = {}) {
  const browser = await launch();
  const problems = [];
  const page = await browser.newPage({ viewport: sizes[size], ...quick });
  await page.addInitScript(drawSeldom);
  if (!drawsMap) await useBlankMap(page);
  watch(page, { gateway, problems, name: 'console' });
  explainFailure(page, problems);
  await page.goto(`${gateway}/console/#token=${token}`);
  await page.getByText('Live', { exact: true }).waitFor();

  const check = (name) => checkAccessibility(page, name, problems);
  return { browser, page, problems, check };
}
