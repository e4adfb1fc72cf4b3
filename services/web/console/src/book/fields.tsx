/** The small fields that a new and an edited booking share. */
import type { JSX } from 'preact';
import { lineName } from '../../../shared/src/trip/line-names';
import type { ServedCity } from '../city/served';
import type { City } from '../live/feed';
import { t, words } from '../locale/language';
import type { Caller } from './places';

interface ProductProps {
  city: City;
  served: ServedCity | undefined;
  product: string;
  change: (product: string) => void;
}

export function ProductField({ city, served, product, change }: ProductProps): JSX.Element | null {
  if (city.products.length < 2) return null;
  return (
    <label>
      {t('Vehicle type', 'Fahrzeugart')}
      <select value={product} onChange={(event) => change(event.currentTarget.value)}>
        {city.products.map((one) => (
          <option key={one.id} value={one.id}>
            {lineName(served?.price_lines, one.name)}
          </option>
        ))}
      </select>
    </label>
  );
}

interface PaymentProps {
  served: ServedCity | undefined;
  caller: Caller | undefined;
  /** The payment method of an edited booking. It is the first option, and has no value. */
  kept?: string | undefined;
}

/** Until the city is loaded there is no option, and the gateway chooses the first way to pay in the car. */
export function PaymentField({ served, caller, kept }: PaymentProps): JSX.Element {
  return (
    <label>
      {t('Payment', 'Zahlung')}
      <select name="payment">
        {kept && <option value="">{t(`${words(kept)}, as booked`, `${words(kept)}, wie bestellt`)}</option>}
        {served?.cash && kept !== 'CASH' && <option value="CASH">{words('CASH')}</option>}
        {served?.terminal && kept !== 'TERMINAL' && <option value="TERMINAL">{words('TERMINAL')}</option>}
        {served &&
          caller?.cards.map((one) => (
            <option key={one.id} value={one.id}>
              {one.brand} …{one.last4}
            </option>
          ))}
      </select>
    </label>
  );
}

export function NoteField({ note }: { note?: string | null }): JSX.Element {
  return (
    <label>
      {t('Note for the driver', 'Notiz für den Fahrer')}
      <input name="note" defaultValue={note ?? ''} maxLength={200} autocomplete="off" placeholder={t('Needs help with the stairs', 'Braucht Hilfe auf der Treppe')} />
    </label>
  );
}
