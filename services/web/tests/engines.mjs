// Starts a small phone in Chromium, Firefox or WebKit. Each can `open` an address, `evaluate` an expression, and take a `picture`.
// Playwright drives only its own builds of the last two, so those of the system get the standard WebDriver protocols.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { drawSeldom, launch, quick } from './browser.mjs';
import { until } from './city.mjs';

const viewport = { width: 390, height: 664 };

/** Starts a server on a free port until this process ends, and returns its address. */
async function serve(program, argumentsFor) {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address();
  await once(probe.close(), 'close');
  const child = spawn(program, argumentsFor(port), { stdio: 'ignore', detached: true });
  process.on('exit', () => process.kill(-child.pid, 'SIGKILL'));
  await until(`the start of ${program}`, () => fetch(`http://127.0.0.1:${port}/status`).catch(() => undefined));
  return `127.0.0.1:${port}`;
}

async function chromium() {
  const page = await (await launch()).newPage({ viewport, locale: 'en-US', ...quick });
  await page.addInitScript(drawSeldom);
  return { open: (url) => page.goto(url), evaluate: (expression) => page.evaluate(expression), picture: () => page.screenshot() };
}

async function firefox() {
  const profile = mkdtempSync(`${tmpdir()}/hexcab-firefox-`);
  writeFileSync(`${profile}/user.js`, 'user_pref("webgl.force-enabled", true);');
  const socket = new WebSocket(`ws://${await serve('firefox-esr', (port) => ['--profile', profile, `--remote-debugging-port=${port}`])}/session`);
  process.on('exit', () => rmSync(profile, { recursive: true, force: true, maxRetries: 5 }));
  await once(socket, 'open');
  const send = async (method, params) => {
    socket.send(JSON.stringify({ id: 1, method, params }));
    const reply = JSON.parse((await once(socket, 'message'))[0].data);
    if (reply.error || reply.result.exceptionDetails) throw new Error(JSON.stringify(reply));
    return reply.result;
  };
  await send('session.new', { capabilities: {} });
  const { context } = await send('browsingContext.create', { type: 'tab' });
  await send('browsingContext.setViewport', { context, viewport });
  return {
    open: (url) => send('browsingContext.navigate', { context, url, wait: 'complete' }),
    evaluate: async (expression) => (await send('script.evaluate', { expression, target: { context }, awaitPromise: true })).result.value,
    picture: async () => Buffer.from((await send('browsingContext.captureScreenshot', { context })).data, 'base64'),
  };
}

async function webkit() {
  const address = await serve('WebKitWebDriver', (port) => [`--port=${port}`]);
  const send = async (path, body) => {
    const response = await fetch(`http://${address}/session${path}`, body && { method: 'POST', body: JSON.stringify(body) });
    if (!response.ok) throw new Error(await response.text());
    return (await response.json()).value;
  };
  const { sessionId } = await send('', { capabilities: {} });
  // The window has a toolbar, and is at least 447 pixels wide.
  await send(`/${sessionId}/window/rect`, { width: 450, height: viewport.height + 40 });
  return {
    open: (url) => send(`/${sessionId}/url`, { url }),
    evaluate: (expression) => send(`/${sessionId}/execute/sync`, { script: `return ${expression}`, args: [] }),
    picture: async () => Buffer.from(await send(`/${sessionId}/screenshot`), 'base64'),
  };
}

export const engines = { chromium, firefox, webkit };
