/** Completes a ride in place of its driver, with the amounts that they would have entered. */
import { get, post } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { useServedCity } from '../../city/served';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, Reason, textOf } from '../../parts/ask';
import { Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { t } from '../../locale/language';

export const COMPLETE = t('Complete the ride', 'Fahrt beenden');

export function Complete({ trip: id, city, changed, close }: { trip: string; city: string; changed: () => void; close: () => void }) {
  // A trip of the live map does not say what decides its price.
  const loaded = useLoaded(id, async (signal) => (await get('/v1/operator/trips/{id}', { id, signal })).trip);
  const trip = loaded.value;
  const extras = useServedCity(city)?.extras ?? [];
  const currency = trip?.fare?.currency;
  const hasTaximeter = !!trip?.meter && !trip.meter.is_by_way;
  const submit = async (fields: FormData) => {
    const metered = currency && amountIn(fields, 'metered', currency);
    const costs = extras.flatMap(({ id: kind, max }) => {
      const amount = amountIn(fields, `cost ${kind}`, max.currency);
      return amount ? [{ kind, amount }] : [];
    });
    // The trip may have changed also when the action was refused.
    await post('/v1/operator/trips/{id}/complete', { note: textOf(fields, 'note'), costs, ...(metered && { metered }) }, { id }).finally(changed);
    return t('The ride is completed, and the rider pays the fare.', 'Die Fahrt ist beendet, und der Fahrgast zahlt den Fahrpreis.');
  };
  return (
    <Ask title={COMPLETE} action={COMPLETE} submit={submit} close={close} isReady={!!trip}>
      <p>{t('The rider pays the fare. Use this when the driver’s phone has failed.', 'Der Fahrgast zahlt den Fahrpreis. Benutzen Sie das, wenn das Telefon des Fahrers ausgefallen ist.')}</p>
      {!trip && <Waiting problem={loaded.problem} reload={loaded.reload} lines={2} />}
      {currency && hasTaximeter && (
        <AmountField
          name="metered"
          label={t('Meter amount', 'Betrag auf dem Taxameter')}
          currency={currency}
          required={!trip.dropoff}
          {...(trip.dropoff && { hint: t('Without it, the rider pays the estimate.', 'Ohne ihn zahlt der Fahrgast den Schätzpreis.') })}
        />
      )}
      {currency && trip.meter?.is_by_way && (
        <AmountField name="metered" label={t('Fare', 'Fahrpreis')} currency={currency} hint={t('Without it, the rider pays for the distance reported by the driver’s phone.', 'Ohne ihn zahlt der Fahrgast die Strecke, die das Telefon des Fahrers gemeldet hat.')} />
      )}
      {extras.map(({ id: kind, name, max }) => (
        <AmountField key={kind} name={`cost ${kind}`} label={name} currency={max.currency} hint={t(`If the driver has paid it; at most ${money(max)}.`, `Falls der Fahrer das bezahlt hat; höchstens ${money(max)}.`)} />
      ))}
      <Reason name="note" />
    </Ask>
  );
}
