/** The live map with the riders who wait, what happens, and details of a selected driver or trip. */
import { effect, signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { StreetsNote } from '../../../shared/src/map/streets-note';
import { isDark } from '../../../shared/src/page/theme';
import { shownNow } from '../parts/data/clock';
import { isOfHouse } from '../people/fleets/me';
import { Icon } from '../parts/icon';
import { t } from '../locale/language';
import { StartDrivers } from '../sign-in/test-city';
import { Details } from './details';
import type { LiveCity } from './feed';
import { Credits, Legend } from './map/legend';
import { CityMap } from './map/map';
import { ListButton, Side } from './side';
import { Tip } from './map/tip';
import './live.css';
import './map/marks.css';

/** In a window this low, as at a zoom of 200 %, the list would leave only a strip of the map. */
const lowWindow = matchMedia('(max-height: 37.5em)');
/** Whether the list is open on a small screen. A large one always has it. */
const isListOpen = signal(!lowWindow.matches);
lowWindow.addEventListener('change', () => (isListOpen.value = !lowWindow.matches));

function closeDetails(): void {
  setQuery({ driver: undefined, trip: undefined });
}

export function LivePage({ city }: { city: LiveCity }) {
  const back = isOfHouse() && (
    <a class="look-back" href="/console/replay?back=10">
      <Icon name="replay" />
      {t('Last 10 minutes', '10 Minuten zurück')}
    </a>
  );
  return <MapPage city={city} title={t(`Live map of ${city.city.name}`, `Karte von ${city.city.name}`)} besideLegend={back} />;
}

interface Props {
  city: LiveCity;
  title: string;
  besideLegend?: ComponentChildren;
  /** What stands below the legend. */
  children?: ComponentChildren;
}

/** The map of a city, live or in a replay. The keyboard reaches the map first. */
export function MapPage({ city, title, besideLegend, children }: Props) {
  const holder = useRef<HTMLDivElement>(null);
  const mapRef = useRef<CityMap>(undefined);
  const [hasFailed, setHasFailed] = useState(false);
  useEffect(() => {
    let map: CityMap;
    try {
      map = new CityMap(holder.current!, city);
      mapRef.current = map;
    } catch {
      setHasFailed(true);
      return undefined;
    }
    const stop = effect(() => {
      map.show(query.value, isDark.value);
      map.update(shownNow(city));
    });
    return () => {
      stop();
      map.remove();
    };
  }, [city]);
  const selected = query.value.get('driver') ?? query.value.get('trip');
  const toggleList = () => {
    // On a small screen, the details are in the place of the list.
    isListOpen.value = !!selected || !isListOpen.value;
    closeDetails();
  };
  return (
    <main class={city.isPast ? 'live replay' : 'live'} data-drawer={selected ? 'details' : isListOpen.value ? 'list' : 'closed'}>
      <h1 class="unseen">{title}</h1>
      <div class="map" ref={holder} />
      <div class="on-map">
        {hasFailed ? (
          <p class="map-problem" role="alert">
            {t(
              'This browser cannot draw the map: it needs WebGL 2. Switch on hardware acceleration in its settings, or use another browser. The lists work without it.',
              'Dieser Browser kann die Karte nicht zeichnen: Sie braucht WebGL 2. Schalten Sie in seinen Einstellungen die Hardwarebeschleunigung ein, oder nehmen Sie einen anderen Browser. Die Listen funktionieren auch so.',
            )}
          </p>
        ) : (
          <div class="zoom">
            <button class="icon" onClick={() => mapRef.current?.zoom(1)} aria-label={t('Zoom in', 'Vergrößern')}>
              +
            </button>
            <button class="icon" onClick={() => mapRef.current?.zoom(-1)} aria-label={t('Zoom out', 'Verkleinern')}>
              −
            </button>
          </div>
        )}
        {!hasFailed && !selected && <NoDrivers city={city} />}
        <StreetsNote />
        <Credits city={city} />
        <Tip city={city} />
      </div>
      <div class="below-map">
        <div class="legend-row">
          <ListButton city={city} isOpen={isListOpen.value && !selected} toggle={toggleList} />
          <Legend city={city} />
          {besideLegend}
        </div>
        {children}
      </div>
      <Side city={city} />
      {selected && <Details key={selected} city={city} close={closeDetails} />}
    </main>
  );
}

/** An empty map must not look broken. */
function NoDrivers({ city }: { city: LiveCity }) {
  void city.version.value;
  const isKnown = city.connection.value === 'open' && !city.unavailable.value.includes('location');
  if (city.isPast || !isKnown || city.vehicles.numbers.size > 0) return null;
  return (
    <section class="no-drivers card">
      <h2>{t('No driver is online', 'Kein Fahrer ist online')}</h2>
      <p class="hint">{t('Cars appear here as soon as their drivers go online in the app.', 'Autos erscheinen hier, sobald ihre Fahrer in der App online gehen.')}</p>
      <StartDrivers />
    </section>
  );
}
