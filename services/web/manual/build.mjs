// @ts-check
// Builds the manual with mdBook to dist/manual, from where the gateway takes it: `./dev manual`.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { collectSources } from './pages.mjs';

const here = import.meta.dirname;
const dist = join(here, '../dist/manual');

/** @param {string} path @param {string | Buffer} content @returns {void} */
function write(path, content) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

/** Text is kept only compressed, because all of it becomes part of the binary.
 * @param {string} name @param {string | Buffer} content @returns {void} */
function publish(name, content) {
  if (name.endsWith('.png')) write(join(dist, name), content);
  else write(join(dist, `${name}.gz`), gzipSync(content, { level: 9 }));
}

/** The site shares its origin with the console, so its Content-Security-Policy allows no inline scripts.
 * @param {string} name @param {string} page @returns {string} */
function moveScriptsToFiles(name, page) {
  return page.replace(/<script>([^]*?)<\/script>/g, (_, script) => {
    const file = `inline-${createHash('sha256').update(script).digest('hex').slice(0, 8)}.js`;
    publish(file, script);
    return `<script src="${relative(dirname(name), file)}"></script>`;
  });
}

const book = mkdtempSync(join(tmpdir(), 'hexcab-manual-'));
try {
  for (const [path, content] of collectSources(join(here, '../../..'))) write(join(book, 'src', path), content);
  for (const name of ['book.toml', 'manual.css']) write(join(book, name), readFileSync(join(here, name)));
  write(join(book, 'theme/favicon.svg'), readFileSync(join(here, '../../gateway/src/routes/web/icon.svg')));
  // This replaces mdBook's fonts. It would link to an empty file without copying it.
  write(join(book, 'theme/fonts/fonts.css'), '/* The fonts of the system. */');
  execFileSync('mdbook', ['build', book], { stdio: 'inherit', env: { ...process.env, MDBOOK_LOG: 'warn' } });
  rmSync(dist, { recursive: true, force: true });
  for (const name of readdirSync(join(book, 'book'), { recursive: true, encoding: 'utf8' })) {
    const path = join(book, 'book', name);
    if (!statSync(path).isFile()) continue;
    const content = readFileSync(path);
    publish(name, name.endsWith('.html') ? moveScriptsToFiles(name, content.toString()) : content);
  }
} finally {
  rmSync(book, { recursive: true });
}
