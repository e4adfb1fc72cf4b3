// @ts-check
// Turns the repository's Markdown into the sources of a book. The pages are written for reading in a clone, so they have
// Mermaid diagrams and links to code, which a site lacks.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { renderMermaidSVG } from 'beautiful-mermaid';

const { basename, dirname, join, relative } = posix;
const SUMMARY = 'docs/SUMMARY.md';
/** The summary lists only the index of these directories. */
const COLLECTIONS = new Set(['docs/adr', 'docs/api', 'docs/runbooks']);
const LINK = /\[((?:[^[\]]|\[[^\]]*\]+)*)\]\(([^)\s]+)\)/g;
const IMAGE = /\.(png|svg)$/;

/** @param {string} path A path in the repository. @returns {string} Its path in the book. */
function bookPath(path) {
  const inBook = path.startsWith('docs/') ? path.slice('docs/'.length) : `repository/${path}`;
  return inBook.replace(/README\.md$/, 'index.md');
}

/** @param {string} root @returns {{ summary: string, pages: string[] }} */
function readSummary(root) {
  /** @type {string[]} */
  const pages = [];
  /** @type {(indent: string, title: string, path: string) => string} */
  const entry = (indent, title, path) => {
    pages.push(path);
    return `${indent}[${title}](${bookPath(path)})`;
  };
  const summary = readFileSync(join(root, SUMMARY), 'utf8').replace(/^([ -]*)\[(.+)\]\((.+)\)$/gm, (_, indent, title, link) => {
    const path = join('docs', link);
    const directory = dirname(path);
    const members = COLLECTIONS.has(directory) ? readdirSync(join(root, directory)).filter((name) => name !== 'README.md') : [];
    const lines = members.toSorted().map((name) => {
      const heading = /^# (.+)/.exec(readFileSync(join(root, directory, name), 'utf8'));
      return entry(`  ${indent}`, heading?.[1] ?? name, join(directory, name));
    });
    return [entry(indent, title, path), ...lines].join('\n');
  });
  return { summary, pages };
}

/** @param {string} diagram @returns {string} */
function drawDiagram(diagram) {
  const svg = renderMermaidSVG(diagram, { bg: '#ffffff', fg: '#14202b', muted: '#53626f', border: '#a0b1c0' });
  // The renderer imports a font from another host.
  return svg.replace(/@import url\([^)]*\);/g, '');
}

/**
 * @param {string} root The repository.
 * @returns {Map<string, string | Buffer>} The book's sources by their path.
 */
export function collectSources(root) {
  const { summary, pages } = readSummary(root);
  /** @type {Map<string, string | Buffer>} */
  const sources = new Map([['SUMMARY.md', summary]]);
  for (const page of pages) {
    const directory = dirname(bookPath(page));
    /** @type {(link: string, text: string, address: string) => string} */
    const rewriteLink = (link, text, address) => {
      if (address.startsWith('#') || address.includes(':')) return link;
      const [file = '', heading] = address.split('#');
      const target = join(dirname(page), file);
      // The build of an image has only pages and pictures. The tests of the documentation check the other links.
      if (target.endsWith('.md') && !existsSync(join(root, target))) throw new Error(`${page}: the link ${address} is broken`);
      if (IMAGE.test(target)) sources.set(bookPath(target), readFileSync(join(root, target)));
      else if (!pages.includes(target)) return text;
      return `[${text}](${relative(directory, bookPath(target))}${heading ? `#${heading}` : ''})`;
    };
    let diagrams = 0;
    /** @type {(part: string) => string} */
    const rewrite = (part) => {
      if (!part.startsWith('```')) return part.replace(LINK, rewriteLink);
      if (!part.startsWith('```mermaid\n')) return part;
      const name = `${basename(bookPath(page), '.md')}-${++diagrams}.svg`;
      sources.set(join(directory, name), drawDiagram(part.slice('```mermaid\n'.length, -'```'.length)));
      return `![Diagram](${name})`;
    };
    const textAndCode = readFileSync(join(root, page), 'utf8').split(/(^```[^]*?^```)/m);
    sources.set(bookPath(page), textAndCode.map(rewrite).join(''));
  }
  return sources;
}
