/** Says in the page's language what is wrong with the value of a field, and what to enter. */
import { locale, texts } from '../locale/texts';

const t = texts(
  {
    missing: 'Fill in this field.',
    choose: 'Choose one of the options.',
    tick: 'Tick this box to continue.',
    file: 'Choose a file.',
    phone: 'Enter a phone number.',
    email: 'Enter an e-mail address, such as name@example.com.',
    url: 'Enter a web address that begins with https://.',
    number: 'Enter a number.',
    date: 'Enter a complete date.',
    time: 'Enter a complete time.',
    moment: 'Enter a complete date and time.',
    whole: 'Enter a whole number.',
    step: (step: string) => `Enter a multiple of ${step}.`,
    atLeast: (min: string) => `Enter ${min} or more.`,
    atMost: (max: string) => `Enter ${max} or less.`,
    notBefore: (min: string) => `Choose ${min} or later.`,
    notAfter: (max: string) => `Choose ${max} or earlier.`,
    tooShort: (min: number) => `Enter at least ${min} characters.`,
    tooLong: (max: number) => `Enter at most ${max} characters.`,
    wrong: 'This value is not valid. Check it.',
  },
  {
    missing: 'Füllen Sie dieses Feld aus.',
    choose: 'Wählen Sie eine der Möglichkeiten.',
    tick: 'Setzen Sie hier ein Häkchen, um fortzufahren.',
    file: 'Wählen Sie eine Datei.',
    phone: 'Geben Sie eine Telefonnummer ein.',
    email: 'Geben Sie eine E-Mail-Adresse ein, etwa name@example.com.',
    url: 'Geben Sie eine Webadresse ein, die mit https:// beginnt.',
    number: 'Geben Sie eine Zahl ein.',
    date: 'Geben Sie ein vollständiges Datum ein.',
    time: 'Geben Sie eine vollständige Uhrzeit ein.',
    moment: 'Geben Sie Datum und Uhrzeit vollständig ein.',
    whole: 'Geben Sie eine ganze Zahl ein.',
    step: (step) => `Geben Sie ein Vielfaches von ${step} ein.`,
    atLeast: (min) => `Geben Sie mindestens ${min} ein.`,
    atMost: (max) => `Geben Sie höchstens ${max} ein.`,
    notBefore: (min) => `Wählen Sie ${min} oder später.`,
    notAfter: (max) => `Wählen Sie ${max} oder früher.`,
    tooShort: (min) => `Geben Sie mindestens ${min} Zeichen ein.`,
    tooLong: (max) => `Geben Sie höchstens ${max} Zeichen ein.`,
    wrong: 'Dieser Wert passt hier nicht. Bitte prüfen Sie ihn.',
  },
);

export type Field = HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement;

/** What a field of each type asks for. */
const WANTED: Record<string, 'choose' | 'tick' | 'file' | 'phone' | 'email' | 'url' | 'number' | 'date' | 'time' | 'moment'> = {
  'select-one': 'choose', radio: 'choose', checkbox: 'tick', file: 'file', tel: 'phone', email: 'email', url: 'url',
  number: 'number', date: 'date', time: 'time', 'datetime-local': 'moment',
};

/** The value of `min`, `max` or `step` as people write it. Dates of fields have no time zone. */
function limitText(type: string, limit: string): string {
  if (type === 'number') return Number(limit).toLocaleString(locale(), { maximumFractionDigits: 6 });
  if (type === 'date') return new Date(limit).toLocaleDateString(locale(), { dateStyle: 'medium', timeZone: 'UTC' });
  if (type === 'datetime-local') return new Date(`${limit}Z`).toLocaleString(locale(), { dateStyle: 'medium', timeStyle: 'short', timeZone: 'UTC' });
  return limit;
}

/** Nothing for a valid field. `data-missing` is a field's own text for an empty value, and `title` for one that does not fit its `pattern`. */
export function fieldProblem(field: Field): string | undefined {
  const { validity, type } = field;
  if (validity.valid) return undefined;
  if (validity.customError) return field.validationMessage;
  const wanted = t()[WANTED[type] ?? 'missing'];
  if (validity.badInput || validity.typeMismatch) return wanted;
  // Patterns also refuse a text of spaces.
  if (validity.valueMissing || !field.value.trim()) return field.dataset['missing'] ?? wanted;
  if (validity.patternMismatch) return field.title || t().wrong;
  if ('minLength' in field && validity.tooShort) return t().tooShort(field.minLength);
  if ('maxLength' in field && validity.tooLong) return t().tooLong(field.maxLength);
  return ('step' in field && rangeProblem(field)) || t().wrong;
}

function rangeProblem({ validity, type, min, max, step }: HTMLInputElement): string | undefined {
  const isNumber = type === 'number';
  if (validity.rangeUnderflow) return t()[isNumber ? 'atLeast' : 'notBefore'](limitText(type, min));
  if (validity.rangeOverflow) return t()[isNumber ? 'atMost' : 'notAfter'](limitText(type, max));
  if (!isNumber) return undefined;
  return Number(step || 1) === 1 ? t().whole : t().step(limitText(type, step));
}
