/** Sets or changes the destination of a trip that has a driver. The operator sees the new price first. */
import { useRef, useState } from 'preact/hooks';
import { ApiError, post } from '../../../../shared/src/gateway/api';
import { money, type Money } from '../../../../shared/src/locale/format';
import { PlaceField } from '../../book/place-field';
import type { Place } from '../../book/places';
import type { City } from '../../live/feed';
import { Ask } from '../../parts/ask';
import { Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { t } from '../../locale/language';

interface Props {
  city: City;
  trip: { id: string; fare: Money | null; dropoff: unknown };
  title: string;
  changed: () => void;
  close: () => void;
}

export function ChangeDestination({ city, trip: { id, fare, dropoff }, title, changed, close }: Props) {
  const input = useRef<HTMLInputElement>(null);
  const [place, setPlace] = useState<Place>();
  const loaded = useLoaded(place && `${place.name} ${place.lat} ${place.lon}`, async (signal) => {
    const quote = await post('/v1/operator/trips/{id}/destination/quote', { dropoff: { lat: place!.lat, lon: place!.lon } }, { id, signal });
    return { place, quote };
  });
  const quote = place && loaded.value?.place === place ? loaded.value.quote : undefined;
  const submit = async () => {
    try {
      await post('/v1/operator/trips/{id}/destination', { quote_token: quote!.token, dropoff_place: place!.chosen ?? null }, { id }).finally(changed);
    } catch (error) {
      if (error instanceof ApiError && error.reason.includes('QUOTE')) loaded.reload();
      throw error;
    }
    return t('The driver has the new destination.', 'Der Fahrer hat das neue Ziel.');
  };
  return (
    <Ask title={title} action={t('Use this destination', 'Dieses Ziel verwenden')} submit={submit} close={close} isReady={!!quote}>
      <PlaceField label={t('New destination', 'Neues Ziel')} city={city} input={input} value={place} choose={setPlace} usual={[]} near={undefined} />
      {place && !quote && <Waiting problem={loaded.problem} reload={loaded.reload} lines={1} />}
      {quote && (
        <p role="status">
          {quote.is_estimate ? t('New estimate for the whole ride:', 'Neue Schätzung für die ganze Fahrt:') : t('New price of the whole ride:', 'Neuer Preis der ganzen Fahrt:')} <b>{money(quote.price)}</b>
          {!!dropoff && t(`, previously ${money(fare)}`, `, bisher ${money(fare)}`)}
        </p>
      )}
    </Ask>
  );
}
