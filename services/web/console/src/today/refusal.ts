/** The sentence that says why a city refuses orders. */
import { t } from '../locale/language';

/** The parts of the setup without which no order is taken, by their names in `missing_setup`. */
const REQUIRED = [
  ['COMPANY', t('the company', 'Unternehmen')],
  ['FARES', t('the fares', 'Fahrpreise')],
  ['TAX', t('the tax', 'Steuer')],
] as const;

export function refusalOfOrders(missingSetup: readonly string[]): string {
  const parts = REQUIRED.filter(([id]) => missingSetup.includes(id)).map(([, name]) => name).join(', ');
  return t(`Orders are refused until you enter or confirm: ${parts}.`, `Bestellungen werden abgelehnt, bis Sie Folgendes eintragen oder bestätigen: ${parts}.`);
}
