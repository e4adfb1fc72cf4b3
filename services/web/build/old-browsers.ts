// The parts of the build for the oldest supported browsers (docs/internals/web-apps.md).
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { AcceptedPlugin } from 'postcss';
import type { Plugin } from 'vite';

/** shared/src/page/browser-check.js names the same versions. */
export const BROWSERS = ['chrome93', 'edge93', 'safari15.4', 'firefox98'];

/** Puts the script that says what a browser lacks into the page. It is no module, so the build would not follow a link to it. */
export function browserCheck(): Plugin {
  const source = readFileSync('shared/src/page/browser-check.js', 'utf8');
  const fileName = `assets/browser-check-${createHash('sha256').update(source).digest('hex').slice(0, 8)}.js`;
  let base = '/';
  return {
    name: 'browser-check',
    apply: 'build',
    configResolved: (config) => void (base = config.base),
    buildStart() {
      this.emitFile({ type: 'asset', fileName, source });
    },
    transformIndexHtml: () => [{ tag: 'script', attrs: { src: base + fileName }, injectTo: 'body' }],
  };
}

/**
 * Moves values that old browsers do not know behind `@supports`. A value with `var()` would otherwise replace the one before it also in
 * a browser that cannot use it.
 */
export const cssFallbacks: AcceptedPlugin = {
  postcssPlugin: 'css-fallbacks',
  Once(root, { AtRule }) {
    root.walkDecls((declaration) => {
      const rule = declaration.parent;
      if (rule?.type !== 'rule') return;
      if (/\ddvh/.test(declaration.value)) declaration.cloneBefore({ value: declaration.value.replace(/(\d)dvh/g, '$1vh') });
      const isInKeyframes = rule.parent?.type === 'atrule' && rule.parent.name === 'keyframes';
      if (!declaration.value.includes('color-mix(') || isInKeyframes || rule.parent?.source === undefined) return;
      const supports = new AtRule({ name: 'supports', params: '(color: color-mix(in srgb, red, red))' });
      rule.after(supports.append(rule.clone({ nodes: [] }).append(declaration)));
    });
  },
};
