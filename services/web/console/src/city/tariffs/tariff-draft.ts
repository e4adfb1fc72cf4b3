/** A tariff while it is edited: the texts of its form, and the tariff that they describe. */
import { fieldText, quantityOf, storedNumber } from '../quantity';
import { stepsOf, type SavedRules, type Tariff } from '../saved-rules';
import { stepRows, stepsIn, type StepRow } from './steps';
import { kindOf, WEEKDAYS } from './tariff-words';

export const RATES = ['base_minor', 'per_km_minor', 'per_minute_minor', 'minimum_minor'] as const;
const AMOUNTS = [...RATES, 'surcharge_minor', 'surcharge_bp', 'price_minor'] as const;
export type Amount = (typeof AMOUNTS)[number];

export interface Hours {
  key: number;
  from: string;
  until: string;
}

export interface TariffDraft {
  name: string;
  days: readonly string[];
  hours: readonly Hours[];
  kind: 'rates' | 'surcharge' | 'fixed';
  /** Which of the two kinds of surcharge is meant. */
  surcharge: 'surcharge_minor' | 'surcharge_bp';
  amounts: Partial<Record<Amount, string>>;
  steps: readonly StepRow[];
  /** Undefined until the operator chooses. */
  products: readonly string[] | undefined;
  pickup: readonly string[];
  dropoff: readonly string[];
  bothWays: boolean;
  needs: readonly string[];
  from: string;
  until: string;
}

/** A holiday is not a day of the week, so a city with holidays has eight kinds of days. */
export const everyDay = ({ file }: SavedRules) => (file.holidays.length > 0 ? [...WEEKDAYS, 'holiday'] : WEEKDAYS);

/** `22:00-06:00`. A field for a time knows midnight only as 00:00. */
export function hoursIn(texts: readonly string[]): Hours[] {
  return texts.map((text, key) => ({ key, from: text.slice(0, 5), until: text.slice(6).replace('24:00', '00:00') }));
}

export function draftOf(tariff: Tariff | undefined, rules: SavedRules): TariffDraft {
  const amounts = AMOUNTS.flatMap((name) => {
    const stored = tariff?.[name];
    return stored == null ? [] : [[name, fieldText(stored, quantityOf(name, rules.currency))]];
  });
  return {
    name: tariff?.name ?? '',
    days: tariff?.days.length ? tariff.days : everyDay(rules),
    hours: hoursIn(tariff?.hours ?? []),
    kind: tariff ? kindOf(tariff) : 'rates',
    surcharge: tariff?.surcharge_minor == null ? 'surcharge_bp' : 'surcharge_minor',
    amounts: Object.fromEntries(amounts) as TariffDraft['amounts'],
    steps: stepRows(tariff?.steps ?? [], rules.currency),
    products: tariff && (tariff.products.length > 0 ? tariff.products : rules.file.products),
    pickup: tariff?.pickup ?? [],
    dropoff: tariff?.dropoff ?? [],
    bothWays: tariff?.both_ways ?? false,
    needs: tariff?.needs ?? [],
    from: tariff?.from ?? '',
    until: tariff?.until ?? '',
  };
}

/** Vehicle classes have different rates, so the amounts of one could make another one cheaper. A surcharge suits all. */
export function productsOf(draft: TariffDraft, { file }: SavedRules): readonly string[] {
  return draft.products ?? (draft.kind === 'surcharge' ? file.products : file.products.slice(0, 1));
}

/** The amounts that the form shows. */
export function amountsOf({ kind, surcharge }: TariffDraft): readonly Amount[] {
  return { rates: RATES, surcharge: [surcharge], fixed: ['price_minor'] as const }[kind];
}

function effectOf(draft: TariffDraft, rules: SavedRules, old: Tariff | undefined): Partial<Tariff> | undefined {
  const effect: Partial<Tariff> = {};
  for (const name of amountsOf(draft).filter((one) => draft.amounts[one]?.trim())) {
    const stored = storedNumber(draft.amounts[name]!, quantityOf(name, rules.currency));
    if (stored === undefined) return undefined;
    effect[name] = stored;
  }
  if (draft.kind === 'rates') {
    const steps = stepsIn(draft.steps, rules.currency);
    if (!steps) return undefined;
    // A price per distance without steps holds for the whole ride, also where the usual fare has steps.
    const hasSteps = (product: string) => stepsOf(rules, product).length > 0 || rules.file.planned.some(({ key }) => key.startsWith(`products.${product}.fare.steps.`));
    const replacesSteps = effect.per_km_minor !== undefined && productsOf(draft, rules).some(hasSteps);
    if (steps.length > 0 || replacesSteps || old?.steps?.length === 0) effect.steps = steps;
  }
  return Object.keys(effect).length > 0 ? effect : undefined;
}

/** The tariff, or undefined while something is missing. An empty list means "all" to the API, so it is sent only if all are chosen. */
export function tariffOf(draft: TariffDraft, rules: SavedRules, old?: Tariff): Partial<Tariff> & { name: string } | undefined {
  const effect = effectOf(draft, rules, old);
  const products = productsOf(draft, rules);
  const name = draft.name.trim();
  const hasHours = draft.hours.every(({ from, until }) => from && until);
  if (!effect || !name || !hasHours || draft.days.length === 0 || products.length === 0) return undefined;
  const unlessAll = (chosen: readonly string[], all: readonly string[]) => (all.every((one) => chosen.includes(one)) ? [] : [...chosen]);
  return {
    // Lines of a price that have only small letters are reserved for the program.
    name: /^[a-z_]+$/.test(name) ? name.charAt(0).toUpperCase() + name.slice(1) : name,
    days: unlessAll(draft.days, everyDay(rules)),
    hours: draft.hours.map(({ from, until }) => `${from}-${until === '00:00' ? '24:00' : until}`),
    products: unlessAll(products, rules.file.products),
    pickup: [...draft.pickup],
    dropoff: [...draft.dropoff],
    both_ways: draft.bothWays && draft.pickup.length + draft.dropoff.length > 0,
    needs: [...draft.needs],
    ...(draft.from && { from: draft.from }),
    ...(draft.until && { until: draft.until }),
    ...effect,
  };
}
