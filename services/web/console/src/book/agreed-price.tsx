/** A price that the operator has agreed with the caller, instead of the tariff. */
import type { JSX } from 'preact';
import type { Money } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { parseAmount } from '../parts/amount';

/** The part of the request for a quote. It is undefined if the text is no amount, so that no other price is offered. */
export function agreedFields(text: string, currency: string): { agreed_price?: Money } | undefined {
  if (!text.trim()) return {};
  const price = parseAmount(text, currency);
  return price && { agreed_price: price };
}

interface Props {
  text: string;
  currency: string;
  change: (text: string) => void;
}

export function AgreedPriceField({ text, currency, change }: Props): JSX.Element {
  return (
    <>
      <label>
        {t(`Agreed price in ${currency}, with tax`, `Vereinbarter Preis in ${currency}, mit Steuer`)}
        <input inputMode="decimal" value={text} onInput={(event) => change(event.currentTarget.value)} autocomplete="off" />
      </label>
      {!agreedFields(text, currency) && <p role="alert">{t('Enter only the amount, without a currency.', 'Geben Sie nur den Betrag ein, ohne Währung.')}</p>}
    </>
  );
}
