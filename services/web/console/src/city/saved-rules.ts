/** The saved rules of a city, as the pages that show and change them need them. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { FARE_DEFAULTS, STEP } from './plain';

export type Tariff = Schemas['TariffView'];
export type Step = Schemas['DistanceStepView'];

export interface SavedRules {
  /** The id of the city. */
  city: string;
  currency: string;
  file: Schemas['RulesFileView'];
  /** The values of today, by their keys. */
  values: ReadonlyMap<string, string>;
  /** The names of what riders can need, by their ids. */
  needs: ReadonlyMap<string, string>;
}

export function savedRules(city: string, file: SavedRules['file'], language: string): SavedRules {
  const values = new Map(file.values.map(({ key, value }) => [key, value]));
  const ids = file.values.flatMap(({ key }) => /^needs\.([^.]+)\.id$/.exec(key)?.[1] ?? []);
  const needName = (id: string) => values.get(`needs.${id}.names.${language}`) ?? values.get(`needs.${id}.names.en`) ?? id;
  return { city, currency: file.tariffs.currency, file, values, needs: new Map(ids.map((id) => [id, needName(id)])) };
}

/** The value of a fare's field that the API leaves out. */
export const defaultOf = (key: string) => (key.startsWith('products.') ? FARE_DEFAULTS[key.split('.').at(-1)!] : undefined);

export const valueOf = (rules: SavedRules, key: string) => rules.values.get(key) ?? defaultOf(key);

export const className = (rules: SavedRules, product: string) => rules.values.get(`products.${product}.name`) ?? product;

/** The distance steps of a vehicle class, the shortest first. */
export function stepsOf(rules: SavedRules, product: string): Step[] {
  const steps = [...rules.values].flatMap(([key, value]) => {
    const from = key.startsWith(`products.${product}.`) && STEP.exec(key)?.[1];
    return from ? [{ from_m: Number(from), per_km_minor: Number(value) }] : [];
  });
  return steps.toSorted((a, b) => a.from_m - b.from_m);
}
