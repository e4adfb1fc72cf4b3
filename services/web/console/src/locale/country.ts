/** Addresses and the name of the tax, as the city's country writes them. Invoices use the same lists. */
import { cityCountry } from '../../../shared/src/locale/units';
import { t } from './language';

const WITH_TOWN_FIRST = 'US PR GU VI AS MP CA AU NZ GB IE IM JE GG IN PK BD SG ZA';
const WITH_SALES_TAX = 'US PR GU VI AS MP';
const WITH_GST = 'CA AU NZ IN SG';

const isIn = (list: string, country: string) => list.split(' ').includes(country);

/** `San Francisco 94110` or `10115 Berlin`. */
export function townLine(postCode: string, town: string, country: string): string {
  return (isIn(WITH_TOWN_FIRST, country) ? `${town} ${postCode}` : `${postCode} ${town}`).trim();
}

export function taxName(): string {
  if (isIn(WITH_SALES_TAX, cityCountry.value)) return t('Tax', 'Steuer');
  return isIn(WITH_GST, cityCountry.value) ? 'GST' : t('VAT', 'USt.');
}

export function taxIdName(): string {
  return isIn(`${WITH_SALES_TAX} ${WITH_GST}`, cityCountry.value) ? t('Tax id', 'Steuernummer') : t('VAT id', 'USt-IdNr.');
}
