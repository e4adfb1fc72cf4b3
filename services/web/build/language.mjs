// Makes or updates the file of a further language: npm run language -- fr
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { englishTexts } from './english-texts.mjs';

function fail(message) {
  console.error(message);
  process.exit(2);
}

function read(file) {
  try {
    return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8').replace(/^\uFEFF/, '')) : {};
  } catch (error) {
    return fail(`${file} is not valid JSON and stays as it is. Correct it: ${error.message}`);
  }
}

const placeholders = (text) => text.match(/\{\d+\}/g) ?? [];

const code = process.argv[2] ?? '';
if (!/^[a-z]{2,3}(-[A-Z][A-Za-z]{1,3})?$/.test(code)) fail('usage: npm run language -- CODE, with a code such as fr or pt-BR');
if (code === 'en' || code === 'de') fail('English and German stand in the sources, beside the code that shows them');

const file = `languages/${code}.json`;
const before = read(file);
const texts = englishTexts('.');
// A text whose English wording has changed keeps the translation of its former wording.
const former = JSON.parse(readFileSync(new URL('reworded.json', import.meta.url), 'utf8'));
const carried = new Set(texts.filter((english) => !before[english]).map((english) => former[english]));
const unused = Object.keys(before).filter((english) => before[english] && !texts.includes(english) && !carried.has(english));
const catalog = Object.fromEntries([...texts, ...unused].map((english) => [english, before[english] || before[former[english]] || '']));
mkdirSync('languages', { recursive: true });
writeFileSync(file, `${JSON.stringify(catalog, null, 2)}\n`);

console.log(`${file}: ${texts.filter((english) => catalog[english]).length} of ${texts.length} texts are translated`);
if (unused.length > 0) console.log(`${unused.length} translations at its end are not used any more`);
for (const [english, entry] of Object.entries(catalog)) {
  const unknown = placeholders(JSON.stringify(entry)).find((name) => !english.includes(name));
  if (unknown) fail(`${file}: the translation of "${english}" has ${unknown}, which the English text does not have`);
}
