/**
 * The language of the web apps. English and German stand in the code, so that a text that is missing in one of them does not compile:
 *
 * ```ts
 * const t = texts({ where: 'Where to?', left: (n: number) => `${n} min left` }, { where: 'Wohin?', left: (n) => `noch ${n} min` });
 * <h1>{t().where}</h1>
 * ```
 *
 * Each further language is one file in `languages`, which translates the English texts.
 */
import { computed, effect, signal } from '@preact/signals';
import { translator, type Catalog } from './translation';

/** A code such as `en` or `pt-BR`. */
export type Language = string;

const KEY = 'hexcab.language';
/** The file of a further language is stored, because the console needs it before its first module runs. */
const CATALOG_KEY = 'hexcab.catalog';

const files = new Map(
  Object.entries(import.meta.glob<string>('../../../languages/*.json', { query: '?raw', import: 'default' })).map(
    ([path, load]) => [path.replace(/^.*\/|\.json$/g, ''), load] as const,
  ),
);

function ownName(code: Language): string {
  const name = new Intl.DisplayNames(code, { type: 'language' }).of(code) ?? code;
  return name.charAt(0).toLocaleUpperCase(code) + name.slice(1);
}

/** The name of each language in that language. */
export const LANGUAGES: Readonly<Record<Language, string>> = {
  en: 'English',
  de: 'Deutsch',
  ...Object.fromEntries([...files.keys()].map((code) => [code, ownName(code)])),
};

function preferred(): Language {
  const wanted = [localStorage.getItem(KEY) ?? '', ...navigator.languages.flatMap((tag) => [tag, tag.replace(/-.*/, '').toLowerCase()])];
  return wanted.find((code) => Object.hasOwn(LANGUAGES, code)) ?? 'en';
}

export const language = signal<Language>(preferred());

export function chooseLanguage(code: Language): void {
  localStorage.setItem(KEY, code);
  language.value = code;
}

/** The browser's own region of the language, such as `en-GB`, which decides how times and amounts are written. */
export function locale(): string {
  return navigator.languages.find((tag) => `${tag}-`.toLowerCase().startsWith(`${language.value}-`.toLowerCase())) ?? language.value;
}

/** The code of a language, a line break, and its file. */
const stored = signal(localStorage.getItem(CATALOG_KEY) ?? '');

/** The file of the current language, if it is a further one and has been loaded. */
export const catalog = computed(() => {
  const start = `${language.value}\n`;
  return stored.value.startsWith(start) ? (JSON.parse(stored.value.slice(start.length)) as Catalog) : undefined;
});

const translate = computed(() => catalog.value && translator(language.value, catalog.value));

/** An English text in a further language. In English and German it stays as it is. */
export function translated(english: string): string {
  return translate.value?.(english) ?? english;
}

async function loadCatalog(code: Language): Promise<void> {
  const file = await files.get(code)?.();
  if (file === undefined || code !== language.peek()) return;
  localStorage.setItem(CATALOG_KEY, `${code}\n${file}`);
  stored.value = `${code}\n${file}`;
}

effect(() => {
  document.documentElement.lang = language.value;
  // Without a network, the stored file or English is shown.
  loadCatalog(language.value).catch(() => undefined);
});

type Text = string | ((...values: never[]) => string);
type SameKeys<T> = { readonly [K in keyof T]: T[K] extends (...values: infer V) => string ? (...values: V) => string : string };

/** The texts of a part of the app in the current language. */
export function texts<T extends Record<string, Text>>(en: T, de: SameKeys<T>): () => SameKeys<T> {
  const current = computed(() => {
    if (!translate.value) return language.value === 'de' ? de : en;
    const inLanguage = (text: Text): Text => (typeof text === 'string' ? translated(text) : (...values) => translated(text(...values)));
    return Object.fromEntries(Object.entries(en).map(([key, text]) => [key, inLanguage(text)]));
  });
  return () => current.value as SameKeys<T>;
}
