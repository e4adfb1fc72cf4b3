/** What a change of the rules does, in words. The preview, the planned changes and the history use the same ones. */
import type { Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { byInterest, groupOf, isExplained, plainName, plainValue } from '../plain';
import { className, defaultOf, type SavedRules, type Tariff } from '../saved-rules';
import { conditionsInWords, effectInWords, periodInWords } from '../tariffs/tariff-words';
import { dateInWords } from '../words';

export interface Line {
  subject: string;
  before?: string;
  after?: string;
  /** When or for which rides it counts. */
  note?: string;
}

const joined = (...parts: (string | false)[]) => parts.filter(Boolean).join(' · ');

export function valueLines(values: readonly Schemas['ValueDifference'][], rules: SavedRules): Line[] {
  // The distance of a step and the conditions of a tax rate are in the name of its amount.
  const shown = values.filter(({ key }) => !key.startsWith('products.') || isExplained(key));
  const sorted = shown.toSorted((a, b) => (a.from ?? '').localeCompare(b.from ?? '') || byInterest(a.key, b.key));
  return sorted.map(({ key, before, after, from }) => {
    const [group, id] = key.split('.');
    const text = (given: string | null | undefined) => {
      const value = given ?? defaultOf(key);
      return value === undefined ? t('not set', 'nicht gesetzt') : plainValue(key, value, rules.currency);
    };
    const owner = group === 'products' ? className(rules, id!) : groupOf(key)[1];
    const day = from && dateInWords(from);
    return {
      subject: joined(owner, group === 'zones' && id!, plainName(key)),
      before: text(before),
      after: text(after),
      note: day ? t(`from ${day}`, `ab ${day}`) : '',
    };
  });
}

const sameApartFromEnd = (a: Tariff, b: Tariff) => JSON.stringify({ ...a, until: null }) === JSON.stringify({ ...b, until: null });

function changedTariff(old: Tariff, tariff: Tariff, rules: SavedRules): Line {
  const parts = (one: Tariff) => [one.name, effectInWords(one, rules.currency), conditionsInWords(one, rules)];
  const only = (one: Tariff, other: Tariff) => joined(...parts(one).filter((part, at) => part !== parts(other)[at]));
  const subject = t(`Tariff “${tariff.name}”`, `Tarif „${tariff.name}“`);
  if (only(old, tariff)) return { subject, before: only(old, tariff), after: only(tariff, old), note: periodInWords(tariff) };
  const period = (one: Tariff) => periodInWords(one) || t('no end date', 'ohne Ende');
  return { subject, before: period(old), after: period(tariff) };
}

function tariffLines({ added_tariffs: added, removed_tariffs: removed }: Schemas['RuleDifferences'], rules: SavedRules): Line[] {
  const when = (tariff: Tariff) => joined(conditionsInWords(tariff, rules), periodInWords(tariff));
  // A change from a later day ends the old tariff and adds its successor, which people see as one change.
  const isSplit = removed.length === 1 && added.length === 2 && sameApartFromEnd(removed[0]!, added[0]!);
  const newer = isSplit ? added.slice(1) : added;
  const older = [...removed];
  const lines = newer.map((tariff) => {
    const at = newer.length === 1 && removed.length === 1 ? 0 : older.findIndex((old) => old.name === tariff.name);
    if (at >= 0) return changedTariff(older.splice(at, 1)[0]!, tariff, rules);
    return { subject: t(`New tariff “${tariff.name}”`, `Neuer Tarif „${tariff.name}“`), after: effectInWords(tariff, rules.currency), note: when(tariff) };
  });
  const gone = older.map((old) => ({ subject: t(`Tariff “${old.name}” removed`, `Tarif „${old.name}“ entfernt`), before: effectInWords(old, rules.currency), note: when(old) }));
  return [...lines, ...gone];
}

export function differenceLines(differences: Schemas['RuleDifferences'], rules: SavedRules): Line[] {
  const order = differences.is_reordered ? [{ subject: t('Tariffs reordered', 'Reihenfolge der Tarife geändert') }] : [];
  return [...tariffLines(differences, rules), ...order, ...valueLines(differences.values, rules)];
}
