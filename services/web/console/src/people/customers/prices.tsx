/** The prices that a customer has agreed on: a discount, and rates that replace those of a vehicle class. */
import { useState } from 'preact/hooks';
import { distanceUnit } from '../../../../shared/src/locale/units';
import { fieldText, quantityOf, roundingText, storedNumber } from '../../city/quantity';
import { inPercent, t } from '../../locale/language';
import type { City } from '../../live/feed';
import { Ask, textOf } from '../../parts/ask';
import { Row } from '../../parts/row';
import { Card } from './card';
import { saveChange, type Customer, type CustomerProps } from './customer';
import { Rows, rowsIn } from './rows';

type Terms = Required<Customer['price_terms']>;
type Rate = Required<Terms['rates'][number]>;

const AMOUNTS = ['base_minor', 'per_km_minor', 'per_minute_minor', 'minimum_minor'] as const;
/** The key of a share in `quantityOf`. */
const DISCOUNT = 'discount_share';

function amountName(key: (typeof AMOUNTS)[number]): string {
  const perDistance = distanceUnit().symbol === 'mi' ? t('Per mile', 'Pro Meile') : t('Per kilometre', 'Pro Kilometer');
  return { base_minor: t('Base fare', 'Grundpreis'), per_km_minor: perDistance, per_minute_minor: t('Per minute', 'Pro Minute'), minimum_minor: t('Minimum', 'Mindestpreis') }[key];
}

const productName = (id: string, city: City) => city.products.find((one) => one.id === id)?.name ?? id;

export function Prices(props: CustomerProps) {
  const { city } = props;
  const terms = props.customer.price_terms as Terms;
  const rates = terms.rates as Rate[];
  const title = t('Prices', 'Preise');
  const rateIn = (row: FormData): Rate => {
    const product = textOf(row, 'product');
    const before = rates.find((rate) => rate.product === product);
    return { product, ...Object.fromEntries(AMOUNTS.map((key) => [key, numberIn(row, key, city, before?.[key])])) } as Rate;
  };
  const submit = async (fields: FormData) => saveChange(props, { price_terms: { discount_bp: numberIn(fields, DISCOUNT, city), rates: rowsIn(fields, 'rates').map(rateIn) } });
  const dialog = (close: () => void) => (
    <Ask title={title} action={t('Save', 'Speichern')} submit={submit} close={close}>
      <p>{t('With a discount or a rate, rides have a fixed price without surge.', 'Mit einem Rabatt oder eigenen Preisen haben Fahrten einen Festpreis ohne Zuschlag für hohe Nachfrage.')}</p>
      <NumberField name={DISCOUNT} rule={DISCOUNT} label={t('Discount', 'Rabatt')} value={terms.discount_bp} city={city} />
      <Rows name="rates" legend={t('Contract rates, which replace the standard fares and tariffs', 'Vertragspreise anstelle der Normaltarife')} items={rates} max={city.products.length} add={t('Add a rate', 'Preis hinzufügen')} renderRow={(rate, field) => <RateFields city={city} rate={rate} field={field} />} />
    </Ask>
  );
  const amountText = (rate: Rate, key: (typeof AMOUNTS)[number]) => {
    const quantity = quantityOf(key, city.currency);
    return `${amountName(key)} ${fieldText(rate[key], quantity)} ${quantity.unit}`;
  };
  return (
    <Card title={title} dialog={dialog}>
      {!terms.discount_bp && rates.length === 0 ? (
        <p class="hint">{t('Standard fares apply.', 'Es gelten die Normaltarife.')}</p>
      ) : (
        <dl class="facts">
          {terms.discount_bp > 0 && <Row name={t('Discount', 'Rabatt')}>{inPercent(terms.discount_bp)}</Row>}
          {rates.map((rate) => (
            <Row key={rate.product} name={productName(rate.product, city)}>
              {AMOUNTS.filter((key) => rate[key] > 0).map((key) => (
                <div key={key}>{amountText(rate, key)}</div>
              ))}
            </Row>
          ))}
        </dl>
      )}
    </Card>
  );
}

function RateFields({ city, rate, field }: { city: City; rate: Rate | undefined; field: (name: string) => string }) {
  return (
    <>
      <label class="whole-row">
        {t('Vehicle type', 'Fahrzeugart')}
        <select name={field('product')}>
          {city.products.map(({ id, name }) => (
            <option key={id} value={id} {...(id === rate?.product && { defaultSelected: true })}>
              {name}
            </option>
          ))}
        </select>
      </label>
      {AMOUNTS.map((key) => (
        <NumberField key={key} name={field(key)} rule={key} label={amountName(key)} value={rate?.[key] ?? 0} city={city} />
      ))}
    </>
  );
}

function NumberField({ name, rule, label, value, city }: { name: string; rule: string; label: string; value: number; city: City }) {
  const quantity = quantityOf(rule, city.currency);
  const [text, setText] = useState(fieldText(value, quantity));
  const rounding = roundingText(text, quantity);
  return (
    <label>
      {label}
      <span class="amount">
        <input name={name} inputMode="decimal" autocomplete="off" value={text} onInput={(event) => setText(event.currentTarget.value)} />
        {quantity.unit}
      </span>
      {rounding && <small class="hint">{rounding}</small>}
    </label>
  );
}

/** An empty field is zero. */
function numberIn(fields: FormData, rule: string, city: City, before?: number): number {
  const text = textOf(fields, rule) || '0';
  const number = storedNumber(text, quantityOf(rule, city.currency), before);
  if (number === undefined) throw new Error(t(`${text} is not a number, or has too many decimals.`, `${text} ist keine Zahl oder hat zu viele Nachkommastellen.`));
  return number;
}
