/** Chooses a place of the ride by moving the map below a pin. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { isWithin, type City, type Place } from '../../../shared/src/gateway/cities';
import { Screen } from '../../../shared/src/page/screen';
import { Icon } from '../parts/icon';
import { choose, here, named, plan, wantedEnd } from '../order/plan';
import type { NamedPlace } from './recent';
import { t } from '../texts';

export function ChooseOnMap({ city }: { city: City }) {
  const end = wantedEnd();
  const start = useMemo((): Place => {
    const [west, south, east, north] = city.area as [number, number, number, number];
    return (end === 'to' ? plan.value.to : undefined) ?? plan.value.from ?? here.value ?? { lat: (south + north) / 2, lon: (west + east) / 2 };
  }, [city, end]);
  const [at, setAt] = useState<Place>(start);
  const [place, setPlace] = useState<NamedPlace>();
  useEffect(() => {
    let isCurrent = true;
    setPlace(undefined);
    void named(city, at, t().pointOnMap).then((found) => isCurrent && setPlace(found));
    return () => {
      isCurrent = false;
    };
  }, [city, at]);
  // A ride can end outside of the area. The request for its price says whether it does here.
  const isServed = end !== 'from' || isWithin(city, at);
  const show = useMemo(() => [start], [start]);
  return (
    <Screen
      label={t().onMap}
      map={{ city, marks: [], show, choose: setAt }}
      bar={
        <a class="button icon" href={`/ride/search?for=${end}`} aria-label={t().back}>
          <Icon name="back" />
        </a>
      }
    >
      <h1 class="chosen" aria-live="polite">
        {isServed ? (place?.name ?? <span class="loading words" />) : t().notServed}
        <small>{isServed ? (place?.area ?? '\u00a0') : t().moveMap}</small>
      </h1>
      <button class="main" disabled={!place || !isServed} onClick={() => choose(end, place!)}>
        {{ from: t().pickMeUpHere, stop: t().stopHere, to: t().takeMeHere, home: t().savePlace, work: t().savePlace }[end]}
      </button>
    </Screen>
  );
}
