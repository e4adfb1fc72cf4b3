// What the build and the pages add for old browsers behaves as in new ones.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { transformWithOxc } from 'vite';

const source = (name) => readFileSync(new URL(`../../shared/src/page/${name}`, import.meta.url), 'utf8');

test('the added functions of arrays give the results of the built-in ones', async () => {
  const { code } = await transformWithOxc(source('missing-features.ts'), 'missing-features.ts');
  const removed = 'for (const name of ["toSorted", "toReversed", "findLast", "findLastIndex", "with"]) delete Array.prototype[name];';
  const use = `const all = [3, 1, 2], small = (n) => n < 3;
    JSON.stringify([all.toSorted(), all.toReversed(), all.findLast(small), all.findLast((n) => n > 3), all.findLastIndex(small), all.with(-1, 9), all])`;
  const browser = { AbortSignal, crypto: { getRandomValues: (bytes) => bytes.fill(255) } };
  assert.equal(runInNewContext(`${removed}\n${code}\n${use}`, browser), runInNewContext(use));
  assert.equal(browser.crypto.randomUUID(), 'ffffffff-ffff-4fff-bfff-ffffffffffff');
});

function shownIn(window) {
  let shown;
  const document = {
    createElement: () => ({ style: {}, setAttribute: () => undefined, appendChild: (text) => (shown = text) }),
    createTextNode: (text) => text,
    getElementById: () => undefined,
    body: { replaceChild: () => undefined },
  };
  runInNewContext(source('browser-check.js'), { window, document, navigator: { language: 'en-US' } });
  return shown;
}

test('a browser that cannot show the page is told what it needs', () => {
  assert.equal(shownIn({ HTMLDialogElement: {}, localStorage: {} }), undefined);
  assert.match(shownIn({ localStorage: {} }), /Safari 15\.4/);
  assert.match(shownIn({ HTMLDialogElement: {}, localStorage: null }), /cookies and site data/);
});
