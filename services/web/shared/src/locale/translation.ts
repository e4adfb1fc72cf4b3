/**
 * Translates English texts with the file of a further language (docs/internals/web-apps.md). Its keys are the English texts, with `{0}`, `{1}` in
 * place of names and numbers.
 */

/** A text, or one for each plural form of the language. The first number in the text chooses the form. */
export type Entry = string | Partial<Record<Intl.LDMLPluralRule, string>>;
export type Catalog = Readonly<Record<string, Entry>>;

interface Pattern {
  key: string;
  matches: RegExp;
  /** The placeholders, in their order in the key. */
  placeholders: readonly string[];
}

const PLACEHOLDER = /\{\d+\}/g;
/** Above this number of remembered texts, all are forgotten. Times and names make new ones all day. */
const REMEMBERED_MAX = 2_000;

const fixedLength = (key: string) => key.replace(PLACEHOLDER, '').length;

function pattern(key: string): Pattern {
  const fixed = key.split(PLACEHOLDER).map((part) => part.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
  return { key, matches: new RegExp(`^${fixed.join('(.*?)')}$`, 's'), placeholders: key.match(PLACEHOLDER) ?? [] };
}

/** Returns the function that translates. A text without a translation stays English. */
export function translator(language: string, catalog: Catalog): (english: string) => string {
  const entries = new Map(Object.entries(catalog));
  // The most exact pattern wins: `{0} min late` before `{0} late`.
  const patterns = [...entries.keys()]
    .map(pattern)
    .filter(({ placeholders }) => placeholders.length > 0)
    .toSorted((a, b) => fixedLength(b.key) - fixedLength(a.key));
  const plurals = new Intl.PluralRules(language);
  const remembered = new Map<string, string>();

  function form(entry: Entry | undefined, values: readonly string[]): string | undefined {
    if (typeof entry !== 'object') return entry;
    const count = values.find((value) => /^\d+$/.test(value));
    return entry[count === undefined ? 'other' : plurals.select(Number(count))] ?? entry.other;
  }

  function translate(english: string): string {
    if (entries.has(english)) return form(entries.get(english), []) || english;
    for (const { key, matches, placeholders } of patterns) {
      const values = matches.exec(english)?.slice(1);
      if (values) return form(entries.get(key), values)?.replace(PLACEHOLDER, (name) => values[placeholders.indexOf(name)] ?? '') || english;
    }
    return english;
  }

  return (english) => {
    if (remembered.size >= REMEMBERED_MAX) remembered.clear();
    const text = remembered.get(english) ?? translate(english);
    remembered.set(english, text);
    return text;
  };
}
