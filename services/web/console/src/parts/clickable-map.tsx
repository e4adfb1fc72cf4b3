/** A small map in a card, on which an operator chooses places of the service area. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { isWithin, type Place } from '../../../shared/src/gateway/cities';
import '../../../shared/src/map/map.css';
import type { SmallMap } from '../../../shared/src/map/small-map';
import { StreetsNote } from '../../../shared/src/map/streets-note';
import { isDark } from '../../../shared/src/page/theme';
import type { City } from '../live/feed';
import { t } from '../locale/language';
import './clickable-map.css';
import { say } from './notice';

interface Props {
  city: City;
  /** The name of the map for screen readers. */
  title: string;
  /** What a click does. */
  hint: string | undefined;
  choose: (at: Place) => void;
  /** Gets the map when it exists. Without WebGL that is never, and the rest of the page works. */
  ready: (map: SmallMap) => void;
  children?: ComponentChildren;
}

const nothing = (): undefined => undefined;

export function ClickableMap({ city, title, hint, choose, ready, children }: Props) {
  const chooseRef = useRef(choose);
  useEffect(() => {
    chooseRef.current = choose;
  });
  const holder = useRef<HTMLDivElement>(null);
  const [map, setMap] = useState<SmallMap>();
  useEffect(() => {
    let made: SmallMap | undefined;
    let isGone = false;
    const area = { ...city, cells: city.cells.map((cell) => cell.ring) };
    const create = async (): Promise<void> => {
      const module = await import('../../../shared/src/map/small-map');
      // The page can have changed while the file was loading.
      if (isGone || !holder.current) return;
      made = new module.SmallMap(holder.current, area, title, nothing, nothing);
      made.onClick((at) => (isWithin(area, at) ? chooseRef.current(at) : say(t('This place is outside the service area.', 'Dieser Ort liegt außerhalb des Bediengebiets.'))));
      setMap(made);
      ready(made);
    };
    create().catch(nothing);
    return () => {
      isGone = true;
      made?.remove();
    };
  }, [city, title, ready]);
  const dark = isDark.value;
  useEffect(() => map?.setDark(dark), [map, dark]);
  return (
    <div class="card clickable-map">
      <div class="map">
        <div class="map-canvas" ref={holder} />
        <StreetsNote />
        {city.has_map && <footer class="map-source">© OpenStreetMap contributors</footer>}
      </div>
      {map && hint && <p class="map-hint">{hint}</p>}
      {children}
    </div>
  );
}
