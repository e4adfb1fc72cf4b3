/** Reads the ledger for an owner: what the company has, owes, has earned and has spent, without negative credits. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { t } from '../locale/language';

export type Group = 'has' | 'owes' | 'earned' | 'spent';
type Side = readonly [group: Group, name: string];

/** What a credit balance of each kind of account means, and what a debit balance does. */
const KINDS: Record<string, readonly [credit: Side, debit: Side]> = {
  processor: [['owes', t('To the payment processor', 'Dem Zahlungsdienst')], ['has', t('At the payment processor', 'Beim Zahlungsdienst')]],
  'processor:disputes': [['owes', t('To the processor, for chargebacks', 'Dem Zahlungsdienst, für Rückbelastungen')], ['has', t('Withheld for chargebacks', 'Für Rückbelastungen einbehalten')]],
  terminal: [['owes', t('To the card terminal provider', 'Dem Anbieter der Kartenterminals')], ['has', t('From card terminals in the cars', 'Aus Kartenterminals in den Wagen')]],
  bank: [['owes', t('Advanced from your bank account', 'Von Ihrem Bankkonto vorgestreckt')], ['has', t('Received in your bank account', 'Bei Ihrer Bank eingegangen')]],
  riders: [['owes', t('Refunds to riders', 'Erstattungen an Fahrgäste')], ['has', t('Owed by riders', 'Forderungen an Fahrgäste')]],
  customers: [['owes', t('Customer credit', 'Guthaben von Kunden')], ['has', t('Owed by customers', 'Forderungen an Kunden')]],
  drivers: [['owes', t('To drivers', 'Den Fahrern')], ['has', t('Owed by drivers', 'Forderungen an Fahrer')]],
  fleets: [['owes', t('To partner fleets', 'Den Partnerflotten')], ['has', t('Owed by partner fleets', 'Forderungen an Partnerflotten')]],
  'platform:tax': [['owes', t('Tax', 'Steuer')], ['has', t('Tax receivable', 'Zu erstattende Steuer')]],
  'platform:payouts': [['owes', t('Payouts in transit', 'Laufende Auszahlungen')], ['has', t('Returned payouts', 'Zurückgekommene Auszahlungen')]],
  'platform:revenue': [['earned', t('Your share of fares and fees', 'Ihr Anteil an Fahrpreisen und Gebühren')], ['spent', t('Refunds above your share', 'Erstattungen über Ihren Anteil hinaus')]],
  'platform:commissions': [['earned', t('Commissions from fleets', 'Provisionen von Flotten')], ['spent', t('Commissions to fleets', 'Provisionen an Flotten')]],
  'platform:fees': [['earned', t('Refunded fees', 'Erstattete Gebühren')], ['spent', t('Payment processing fees', 'Gebühren des Zahlungsdienstes')]],
  'platform:losses': [['earned', t('Recovered losses', 'Ausgeglichene Verluste')], ['spent', t('Compensation and losses', 'Ausgleichszahlungen und Verluste')]],
};
const OTHER: readonly [Side, Side] = [['owes', t('Other', 'Sonstiges')], ['has', t('Other', 'Sonstiges')]];

export interface Position {
  group: Group;
  name: string;
  /** More than zero. */
  amount_minor: number;
}

/** The accounts of one currency, added by their meaning, the largest first. A driver's debt is not set off against another's credit. */
export function positionsOf(accounts: readonly { account: string; posted: Schemas['MoneyView'] | null }[], currency: string): Position[] {
  const sums = new Map<Side, number>();
  for (const { account, posted } of accounts) {
    if (posted?.currency !== currency || posted.amount_minor === 0) continue;
    const side = (KINDS[account.split('/')[0]!] ?? OTHER)[posted.amount_minor > 0 ? 0 : 1];
    sums.set(side, (sums.get(side) ?? 0) + Math.abs(posted.amount_minor));
  }
  return Array.from(sums, ([[group, name], amount_minor]) => ({ group, name, amount_minor })).toSorted((a, b) => b.amount_minor - a.amount_minor);
}
