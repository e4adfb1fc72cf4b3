/** How many decimals currencies have. Browsers disagree about some, such as forints. */

/** The currencies that do not have two decimals. A test of the gateway compares them with those of the services. */
const OTHERS = 'BHD3BIF0CLP0DJF0GNF0IQD3ISK0JOD3JPY0KMF0KRW0KWD3LYD3OMR3PYG0RWF0TND3UGX0VND0VUV0XAF0XOF0XPF0';

/** The number of decimals of a currency. */
export function decimalsOf(currency: string): number {
  const at = OTHERS.indexOf(currency);
  return at < 0 ? 2 : Number(OTHERS[at + 3]);
}

/** An amount of minor units, such as cents, in a language. */
export function amountText(minor: number, currency: string, language: string): string {
  const decimals = decimalsOf(currency);
  const format = new Intl.NumberFormat(language, { style: 'currency', currency, minimumFractionDigits: decimals, maximumFractionDigits: decimals });
  return format.format(minor / 10 ** decimals);
}

/** `23,80` and `23.80` are 2380 cents. Nothing for a text that is no amount. */
export function minorOf(text: string, currency: string): number | undefined {
  const decimals = decimalsOf(currency);
  const value = text.trim().replace(',', '.');
  const isAmount = /^\d{1,7}(\.\d+)?$/.test(value) && (value.split('.')[1]?.length ?? 0) <= decimals;
  return isAmount ? Math.round(Number(value) * 10 ** decimals) : undefined;
}
