// Starts Chromium for the tests, the measurement and the screenshots. HEXCAB_CHROMIUM names another browser than the one on the
// PATH.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { chromium } from 'playwright-core';

function found() {
  if (process.env.HEXCAB_CHROMIUM) return process.env.HEXCAB_CHROMIUM;
  for (const name of ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']) {
    try {
      return execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim();
    } catch {
      // The next one may be installed.
    }
  }
  throw new Error('there is no Chromium on the PATH: run ./dev setup, or set HEXCAB_CHROMIUM');
}

/** Ubuntu's Chromium is a snap, whose /tmp is private. Both it and the tests can use its folder in the home directory. */
function snapDownloads() {
  if (!existsSync('/snap/bin/chromium')) return undefined;
  const folder = join(homedir(), 'snap/chromium/common/hexcab-downloads');
  mkdirSync(folder, { recursive: true });
  return folder;
}

/** Without a graphics card, WebGL needs --enable-unsafe-swiftshader. */
export function launch(more = []) {
  const args = ['--enable-unsafe-swiftshader', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run', ...more];
  // A busy machine needs long to start it.
  return chromium.launch({ executablePath: found(), args, downloadsPath: snapDownloads(), timeout: 120_000 });
}

/**
 * Options for pages with a map. Software draws it here, and on a busy machine this takes most of the time of the tests. So it has a
 * quarter of the pixels, unless somebody wants pictures, and vehicles jump to their positions.
 */
export const quick = { deviceScaleFactor: process.env.HEXCAB_PICTURES ? 1 : 0.5, reducedMotion: 'reduce' };

/** Lets a page draw five times a second instead of sixty times. Pages run it before their own scripts (`addInitScript`). */
export function drawSeldom() {
  globalThis.requestAnimationFrame = (draw) => setTimeout(() => draw(performance.now()), 200);
  globalThis.cancelAnimationFrame = (frame) => clearTimeout(frame);
}

/**
 * Presses Enter without holding it. Playwright releases a key only after the page has confirmed the press, and on a busy machine that can
 * take as long as a hold.
 */
export async function tapEnter(page) {
  const devtools = await page.context().newCDPSession(page);
  const send = (event) => devtools.send('Input.dispatchKeyEvent', { key: 'Enter', code: 'Enter', windowsVirtualKeyCode: 13, ...event });
  await Promise.all([send({ type: 'keyDown', text: '\r' }), send({ type: 'keyUp' })]);
}

export const sizes = { wide: { width: 1440, height: 900 }, narrow: { width: 390, height: 844 } };
