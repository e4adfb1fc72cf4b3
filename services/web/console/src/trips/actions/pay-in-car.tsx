/** Has a booked ride paid in the car, because its rider has not confirmed the card payment. */
import { post } from '../../../../shared/src/gateway/api';
import { useServedCity } from '../../city/served';
import { t, words } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';

export const PAY_IN_CAR = t('Change to payment in the car', 'Auf Zahlung im Wagen umstellen');

interface Props {
  trip: string;
  city: string;
  changed: () => void;
  close: () => void;
}

export function PayInCar({ trip, city, changed, close }: Props) {
  const served = useServedCity(city);
  const submit = async (fields: FormData): Promise<string> => {
    const method = textOf(fields, 'method') === 'TERMINAL' ? 'TERMINAL' : 'CASH';
    await post('/v1/operator/trips/{id}/payment-method', { payment_method: method }, { id: trip }).finally(changed);
    return t('The ride is paid in the car.', 'Die Fahrt wird im Wagen bezahlt.');
  };
  return (
    <Ask title={PAY_IN_CAR} action={t('Change', 'Umstellen')} submit={submit} close={close} isReady={!!served}>
      <p>{t('Agree on this with the rider first. Their card is not charged, and the driver collects the fare.', 'Sprechen Sie das zuerst mit dem Fahrgast ab. Seine Karte wird nicht belastet, und der Fahrer kassiert den Preis.')}</p>
      <label>
        {t('Payment', 'Zahlung')}
        <select name="method" required>
          {served?.cash && <option value="CASH">{words('CASH')}</option>}
          {served?.terminal && <option value="TERMINAL">{words('TERMINAL')}</option>}
        </select>
      </label>
    </Ask>
  );
}
