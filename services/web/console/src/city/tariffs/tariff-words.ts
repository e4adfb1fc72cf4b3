/** A tariff in words: what it does, and when. */
import { money } from '../../../../shared/src/locale/format';
import { inPercent, dateLocale, t } from '../../locale/language';
import { perDistance } from '../plain';
import { className, type SavedRules, type Tariff } from '../saved-rules';
import { dateInWords, distancePrice } from '../words';

export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
/** Different tariffs have different colours. After these, they repeat. */
const COLOURS = 5;

export function colourOf(name: string, tariffs: readonly Tariff[]): number {
  return [...new Set(tariffs.map((tariff) => tariff.name))].indexOf(name) % COLOURS;
}

export function kindOf(tariff: Tariff): 'rates' | 'surcharge' | 'fixed' {
  if (tariff.price_minor != null) return 'fixed';
  return tariff.surcharge_minor != null || tariff.surcharge_bp != null ? 'surcharge' : 'rates';
}

/** `mon`, `holiday`, `12-31`, `2027-06-19` or `easter+1`. */
export function dayInWords(day: string): string {
  const inUtc = (date: string, parts: Intl.DateTimeFormatOptions) => new Date(date).toLocaleDateString(dateLocale(), { timeZone: 'UTC', ...parts });
  // 1 January 2024 was a Monday, and that year had a 29 February.
  if (WEEKDAYS.includes(day)) return inUtc(`2024-01-0${WEEKDAYS.indexOf(day) + 1}`, { weekday: 'short' });
  if (/^\d\d-\d\d$/.test(day)) return inUtc(`2024-${day}`, { day: 'numeric', month: 'short' });
  if (/^\d{4}-/.test(day)) return dateInWords(day);
  return day === 'holiday' ? t('Public holidays', 'Feiertage') : day.replace('easter', t('Easter', 'Ostern'));
}

export function effectInWords(tariff: Tariff, currency: string): string {
  const amount = (minor: number) => money({ amount_minor: minor, currency });
  if (tariff.price_minor != null) return t(`${amount(tariff.price_minor)} fixed price`, `${amount(tariff.price_minor)} Festpreis`);
  const surcharge = tariff.surcharge_minor != null ? amount(tariff.surcharge_minor) : tariff.surcharge_bp != null && inPercent(tariff.surcharge_bp);
  if (surcharge) return t(`${surcharge} surcharge`, `${surcharge} Zuschlag`);
  const rates = [
    tariff.base_minor != null && `${t('Base fare', 'Grundpreis')} ${amount(tariff.base_minor)}`,
    tariff.per_km_minor != null && `${perDistance()} ${distancePrice(tariff.per_km_minor, currency)}`,
    ...(tariff.steps ?? []).map((step) => `${perDistance(step.from_m)} ${distancePrice(step.per_km_minor, currency)}`),
    tariff.per_minute_minor != null && `${t('Per minute', 'Je Minute')} ${amount(tariff.per_minute_minor)}`,
    tariff.minimum_minor != null && `${t('Minimum fare', 'Mindestpreis')} ${amount(tariff.minimum_minor)}`,
  ];
  return rates.filter(Boolean).join(' · ') || t('One price for all distances', 'Ein Preis für alle Entfernungen');
}

export const zoneName = (zone: string) => zone.replaceAll('_', ' ');

function wayInWords({ pickup, dropoff, both_ways: isBothWays }: Tariff): string {
  const [from, to] = [pickup.map(zoneName).join(' / '), dropoff.map(zoneName).join(' / ')];
  if (from && to) return `${from} ${isBothWays ? '↔' : '→'} ${to}`;
  if (!from && !to) return '';
  if (isBothWays) return t(`from and to ${from || to}`, `von und nach ${from || to}`);
  return from ? t(`from ${from}`, `von ${from}`) : t(`to ${to}`, `nach ${to}`);
}

/** For which rides it holds, without its first and last day. */
export function conditionsInWords(tariff: Tariff, rules: SavedRules): string {
  const parts = [
    tariff.days.map(dayInWords).join(', ') || t('Every day', 'Jeden Tag'),
    tariff.hours.join(', ').replaceAll('-', '–'),
    wayInWords(tariff),
    tariff.needs.map((need) => rules.needs.get(need) ?? need).join(' / '),
    tariff.products.map((product) => className(rules, product)).join(', '),
  ];
  return parts.filter(Boolean).join(' · ');
}

/** Its first and last day. Empty if it has neither. */
export function periodInWords(tariff: Tariff): string {
  const [from, until] = [tariff.from && dateInWords(tariff.from), tariff.until && dateInWords(tariff.until)];
  if (from && until) return t(`from ${from} until ${until}`, `vom ${from} bis ${until}`);
  if (from) return t(`from ${from}`, `ab ${from}`);
  return until ? t(`until ${until}`, `bis ${until}`) : '';
}
