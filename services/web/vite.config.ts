// Builds the apps to dist/, from where the gateway takes them. `npm run dev` serves them with the API of a running city:
// HEXCAB_GATEWAY=http://127.0.0.1:8080 npm run dev
import { createHash } from 'node:crypto';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { build, defineConfig, type Plugin, type Rolldown } from 'vite';
import { budget } from './build/budget.ts';
import { browserCheck, BROWSERS as target, cssFallbacks } from './build/old-browsers.ts';

/** The highest quality, 11, needs more than twice the time for files that are 2 % smaller. */
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 10 } };

/** Adds compressed copies of each text file, which the gateway sends to browsers. */
function compress(): Plugin {
  return {
    name: 'compress',
    apply: 'build',
    enforce: 'post',
    generateBundle: {
      order: 'post',
      handler(_, bundle) {
        for (const [fileName, file] of Object.entries(bundle)) {
          if (!/\.(m?js|css|html|svg|md)$/.test(fileName)) continue;
          const content = file.type === 'chunk' ? file.code : file.source;
          this.emitFile({ type: 'asset', fileName: `${fileName}.gz`, source: gzipSync(content, { level: 9 }) });
          this.emitFile({ type: 'asset', fileName: `${fileName}.br`, source: brotliCompressSync(content, BROTLI) });
        }
      },
    },
  };
}

/**
 * Builds the service worker and tells it which files the app consists of, so that it can store them for times without a network. It is a
 * build of its own, because a service worker must be one file, also if it shares modules with the app.
 */
function offline(): Plugin {
  return {
    name: 'offline',
    apply: 'build',
    enforce: 'post',
    generateBundle: {
      order: 'post',
      async handler(_, bundle) {
        const files = Object.keys(bundle).filter((name) => name.startsWith('assets/') || name === 'index.html');
        const page = bundle['index.html'];
        const hash = createHash('sha256').update(page?.type === 'asset' ? page.source : '');
        const shell = { version: hash.digest('hex').slice(0, 16), files: [...files.toSorted(), 'brand.css'] };
        const built = await build({
          configFile: false,
          logLevel: 'warn',
          define: { APP_SHELL: JSON.stringify(shell) },
          build: { write: false, target, rolldownOptions: { input: 'shared/src/worker/worker.ts' } },
        });
        const [worker] = (built as Rolldown.RolldownOutput).output;
        // Browsers look for a new version of the service worker at the same address.
        this.emitFile({ type: 'asset', fileName: 'worker.js', source: worker.code });
      },
    },
  };
}

/**
 * The apps: their folders here, and the names under which the gateway serves them. `npm run dev` serves the console, and
 * `npm run dev -- --mode rider` another one. Apps with a service worker can be installed on a phone.
 */
const apps: Record<string, { name: string; hasWorker?: boolean; kilobytesMax?: number }> = {
  console: { name: 'console' },
  rider: { name: 'ride', hasWorker: true, kilobytesMax: 62 },
  // Guidance is part of the first load, because a part that is loaded later can be missing in a dead spot.
  driver: { name: 'drive', hasWorker: true, kilobytesMax: 72 },
};

const gateway = process.env['HEXCAB_GATEWAY'] ?? 'http://127.0.0.1:8080';

export default defineConfig(({ mode }) => {
  const folder = mode in apps ? mode : 'console';
  const { name, hasWorker, kilobytesMax } = apps[folder]!;
  return {
    root: folder,
    base: `/${name}/`,
    plugins: [browserCheck(), ...(kilobytesMax ? [budget(kilobytesMax)] : []), ...(hasWorker ? [offline()] : []), compress()],
    // MapLibre declares that its worker has no side effects, so the import of it would be removed.
    worker: { rolldownOptions: { treeshake: false } },
    css: { postcss: { plugins: [cssFallbacks] } },
    build: {
      outDir: `../dist/${name}`,
      emptyOutDir: true,
      target,
      assetsInlineLimit: 0,
      chunkSizeWarningLimit: 1500,
      // Compressing takes most of the time, which is no reason for a warning.
      rolldownOptions: { checks: { bundlerTimings: false } },
      license: { fileName: 'licenses.md' },
    },
    server: { proxy: { '/v1': { target: gateway, ws: true }, '/map.pmtiles': gateway, '/visit.json': gateway, '/docs': gateway } },
  };
});
