// A further language is one file whose keys are found in the sources.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { englishTexts, textsIn } from '../../build/english-texts.mjs';
import { load } from './source.mjs';

const { translator } = await load('shared/src/locale/translation.ts');

test('names and numbers keep their meaning when a language orders them differently', () => {
  const translate = translator('tr', { 'Arrives at {0} ({1})': '({1}) {0} varış' });
  assert.equal(translate('Arrives at 15:11 (6 min)'), '(6 min) 15:11 varış');
});

test('a name that looks like a placeholder stays text', () => {
  assert.equal(translator('fr', { 'For {0}': 'Pour {0}' })('For $& {0}'), 'Pour $& {0}');
});

test('the most exact pattern wins, also while it has no translation', () => {
  const translate = translator('fr', { '{0} late': '{0} en retard', '{0} min late': '' });
  assert.equal(translate('Ana late'), 'Ana en retard');
  assert.equal(translate('5 min late'), '5 min late');
});

test('a number chooses the plural form of the language', () => {
  const translate = translator('pl', { '{0} seats': { few: '{0} miejsca', many: '{0} miejsc', other: '{0} miejsca' } });
  assert.deepEqual(['4 seats', '5 seats', '22 seats'].map(translate), ['4 miejsca', '5 miejsc', '22 miejsca']);
});

test('a text without a translation stays English', () => {
  assert.deepEqual(['Trips', 'constructor'].map(translator('fr', { Trips: '' })), ['Trips', 'constructor']);
});

test('each way through a text is a key of its own', () => {
  const source = 'texts({ a: (n, time) => (n === 1 ? "1 bag" : `${n} bags`) + `${time && ` at ${time}`}` }, {}); t(`${a}: ${b}`, "")';
  assert.deepEqual(textsIn('part.ts', source), ['1 bag', '1 bag at {0}', '{0} bags', '{0} bags at {1}']);
});

test('the keys have the texts of all apps, of notifications, of dispatch and of errors', () => {
  const keys = englishTexts(fileURLToPath(new URL('../..', import.meta.url)));
  const expected = ['Payouts', 'Where to?', 'Go online', 'Your driver is here', 'This trip was offered to driver {0} ({1} away).', 'No show', 'RATE_LIMITED'];
  assert.deepEqual(expected.filter((text) => !keys.includes(text)), []);
});

test('a translation survives a new wording of its English text', () => {
  const web = fileURLToPath(new URL('../..', import.meta.url));
  const cwd = mkdtempSync(join(tmpdir(), 'hexcab-language-'));
  for (const app of ['console', 'driver', 'rider', 'shared']) symlinkSync(join(web, app), join(cwd, app));
  mkdirSync(join(cwd, 'languages'));
  const file = join(cwd, 'languages/fr.json');
  writeFileSync(file, JSON.stringify({ Objections: 'Réclamations', 'Where to?': 'Où allez-vous ?' }));
  execFileSync(process.execPath, [join(web, 'build/language.mjs'), 'fr'], { cwd });
  const translated = Object.entries(JSON.parse(readFileSync(file, 'utf8'))).filter(([, text]) => text);
  rmSync(cwd, { recursive: true });
  assert.deepEqual(Object.fromEntries(translated), { Disputes: 'Réclamations', 'Where to?': 'Où allez-vous ?' });
});
