/** Destinations for one tap: Home, Work, and the airport if the city has one. */
import { useEffect, useState } from 'preact/hooks';
import { remember, remembered } from '../../../shared/src/account/account';
import { open } from '../../../shared/src/page/address';
import { chosenPlace } from '../../../shared/src/places/chosen-place';
import type { City } from '../../../shared/src/gateway/cities';
import { lazy } from '../../../shared/src/page/lazy';
import { findPlaces } from '../../../shared/src/places/places';
import { Icon, type IconName } from '../parts/icon';
import { choose } from '../order/plan';
import type { NamedPlace } from './recent';
import { saved, SAVED_NAMES } from './saved';
import { t } from '../texts';

const SavedDialog = lazy(async () => (await import('./saved-dialog')).SavedDialog);

export function Shortcuts({ city }: { city: City }) {
  const airport = useAirport(city);
  const [isEditing, setEditing] = useState(false);
  return (
    <div class="shortcuts">
      {SAVED_NAMES.map((name) => {
        const place = saved.value[name];
        const go = () => (place ? choose('to', place) : open(`/ride/search?for=${name}`));
        return <Shortcut key={name} icon={name} title={t()[name]} detail={place?.name ?? t().addPlace} go={go} />;
      })}
      {airport && <Shortcut icon="airport" title={t().airport} detail={airport.name} go={() => choose('to', airport)} />}
      {SAVED_NAMES.some((name) => saved.value[name]) && (
        <button class="quiet icon" aria-label={t().editSaved} title={t().editSaved} onClick={() => setEditing(true)}>
          <Icon name="edit" size={20} />
        </button>
      )}
      {isEditing && <SavedDialog close={() => setEditing(false)} />}
    </div>
  );
}

function Shortcut({ icon, title, detail, go }: { icon: IconName; title: string; detail: string; go: () => void }) {
  return (
    <button class="shortcut" onClick={go}>
      <Icon name={icon} size={20} />
      <strong>{title}</strong> <small>{detail}</small>
    </button>
  );
}

/** Only an airport with scheduled flights counts. The last answer stays until the next one, so that nothing moves. */
function useAirport(city: City): NamedPlace | undefined {
  const key = `airport.${city.id}`;
  const [, setAnswers] = useState(0);
  useEffect(() => {
    const stop = new AbortController();
    findPlaces(city, 'airport', undefined, stop.signal).then(
      (places) => {
        const found = places.find((place) => place.has_scheduled_flights);
        remember(key, found && { name: found.name, lat: found.lat, lon: found.lon, chosen: chosenPlace(found) });
        setAnswers((count) => count + 1);
      },
      () => undefined,
    );
    return () => stop.abort();
  }, [city, key]);
  return remembered<NamedPlace>(key);
}
