// Loads a module of the apps into Node, for tests of rules that need no page.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'vite';

const storage = { getItem: () => null, setItem: () => undefined, removeItem: () => undefined };
const browser = {
  document: { documentElement: {}, addEventListener: () => undefined },
  localStorage: storage,
  location: new URL('https://rides.example/ride/'),
  navigator: { languages: ['en'] },
  sessionStorage: { ...storage },
};
// Some versions of Node have a part of this themselves, which cannot be assigned.
for (const [name, value] of Object.entries(browser)) Object.defineProperty(globalThis, name, { value, configurable: true });

/** The exports of a file, such as `shared/src/gateway/api.ts`. */
export async function load(path) {
  const entry = fileURLToPath(new URL(`../../${path}`, import.meta.url));
  const options = { write: false, minify: false, lib: { entry, formats: ['es'] }, rolldownOptions: { output: { codeSplitting: false } } };
  const [{ output }] = await build({ configFile: false, logLevel: 'error', build: options });
  const folder = await mkdtemp(join(tmpdir(), 'hexcab-web-'));
  const file = join(folder, 'module.mjs');
  await writeFile(file, output[0].code);
  try {
    return await import(pathToFileURL(file));
  } finally {
    await rm(folder, { recursive: true });
  }
}
