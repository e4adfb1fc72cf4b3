/** Converts between the numbers of `city.toml` and what people type: dollars per mile for cents per kilometre, minutes for seconds. */
import { decimalsOf } from '../../../shared/src/locale/currency';
import { distanceUnit } from '../../../shared/src/locale/units';
import { LOCALE, t } from '../locale/language';

export interface Quantity {
  /** What stands in the field beside the number. */
  unit: string;
  /** How many of the file's units are one of the field's. */
  factor: number;
  /** The most decimals. */
  decimals: number;
  isMoney: boolean;
}

const FOOT_M = 0.3048;
const MULTIPLIER = /^(surge\.(floor|cap|step|hysteresis)|safety\.detour)$|\.meter\.limit$/;
const SHARE = /(_share|(^|\.)tax|_weight|waiting_credit|assumed_follow|\.reserve|surcharge_bp)$/;
/** Times that are usually shorter than two minutes. */
const IN_SECONDS = /(offer_ttl|interval|position_age|until|every|boarding)_s$/;

export const isMultiplier = (key: string) => MULTIPLIER.test(key);
export const isShare = (key: string) => SHARE.test(key);

function symbolOf(currency: string): string {
  const parts = new Intl.NumberFormat(LOCALE, { style: 'currency', currency, currencyDisplay: 'narrowSymbol' }).formatToParts(0);
  return parts.find((part) => part.type === 'currency')?.value ?? currency;
}

/** How people write the rule with this key. The key ends with the unit of the file. */
export function quantityOf(key: string, currency: string): Quantity {
  const plain = (unit: string, factor: number, decimals = 2) => ({ unit, factor, decimals, isMoney: false });
  const { symbol, metres } = distanceUnit();
  if (key.endsWith('_minor')) {
    const decimals = decimalsOf(currency);
    const perUnit = key.endsWith('per_km_minor') ? 1000 / metres : 1;
    return { unit: symbolOf(currency), factor: 10 ** decimals * perUnit, decimals, isMoney: true };
  }
  if (isMultiplier(key)) return plain('×', 10_000);
  if (isShare(key)) return plain('%', 100);
  if (key.endsWith('_ms')) return plain('s', 1000);
  if (key.endsWith('schedule_ahead_s')) return plain(t('days', 'Tage'), 86_400);
  if (/^shifts\..*_max_s$/.test(key)) return plain('h', 3600);
  if (key.endsWith('_s')) return IN_SECONDS.test(key) ? plain('s', 1, 0) : plain('min', 60);
  if (key.endsWith('geofence_m')) return symbol === 'mi' ? plain('ft', FOOT_M, 0) : plain('m', 1, 0);
  if (key.endsWith('_m')) return plain(symbol, metres);
  return plain('', 1, 0);
}

/** The number in a value of the API, which writes small shares as `0.5 %`. */
export function numberIn(value: string): number {
  return value.endsWith('%') ? Math.round(parseFloat(value) * 100) : Number(value);
}

/** The text of a field for a number of the file. */
export function fieldText(stored: number, { factor, decimals, isMoney }: Quantity): string {
  const digits = { minimumFractionDigits: isMoney ? decimals : 0, maximumFractionDigits: decimals };
  return (stored / factor).toLocaleString(LOCALE, { ...digits, useGrouping: false, numberingSystem: 'latn' });
}

/**
 * The number for the file, or undefined if the text is none. More decimals than the quantity has are refused, because `1,250` could mean
 * two very different amounts. The text of `before` gives exactly `before`, although it is rounded.
 */
export function storedNumber(text: string, quantity: Quantity, before?: number): number | undefined {
  const match = /^(\d{0,9})(?:[.,](\d*))?$/.exec(text.trim());
  if (!match || !/\d/.test(text) || (match[2] ?? '').length > quantity.decimals) return undefined;
  const typed = Number(`${match[1]}.${match[2] ?? ''}0`);
  const stored = Math.round(typed * quantity.factor);
  const isAsBefore = before !== undefined && typed === Number(fieldText(before, quantity).replace(',', '.'));
  return isAsBefore ? before : stored;
}

/** What to say below a field whose price cannot be stored. Prices are whole cents per kilometre, so not every price per mile exists. */
export function roundingText(text: string, quantity: Quantity): string | undefined {
  const stored = storedNumber(text, quantity);
  if (!quantity.isMoney || stored === undefined) return undefined;
  const nearest = fieldText(stored, quantity);
  if (Number(nearest.replace(',', '.')) === Number(text.replace(',', '.'))) return undefined;
  return t(`Prices are stored per kilometre. The nearest possible price is ${nearest}.`, `Preise gelten pro Kilometer. Der nächste mögliche Preis ist ${nearest}.`);
}
