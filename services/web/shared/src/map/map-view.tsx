/** The map as a component. The app can be used before MapLibre is loaded, and without it. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { City, Place } from '../gateway/cities';
import { whenBack } from '../gateway/freshness';
import { isDark } from '../page/theme';
import { texts } from '../locale/texts';
import type { Followed } from './follow';
import type { Insets, Mark, SmallMap } from './small-map';
import { StreetsNote } from './streets-note';
import type { SurgeCell } from './surge-layer';
import './map.css';

export type { Insets, Mark } from './small-map';
export type { SurgeCell };

const t = texts(
  { map: 'Map', unloaded: 'The map could not be loaded.', unable: 'This browser cannot show the map. Everything else works.', again: 'Reload', back: 'Recentre' },
  { map: 'Karte', unloaded: 'Die Karte konnte nicht geladen werden.', unable: 'Dieser Browser kann die Karte nicht zeigen. Alles andere funktioniert.', again: 'Neu laden', back: 'Zentrieren' },
);

export interface MapProps {
  city: City;
  marks: readonly Mark[];
  /** A line through these places. */
  line?: readonly Place[];
  /** The way of a car to the start of that line. */
  approach?: readonly Place[];
  surge?: readonly SurgeCell[];
  /** The map moves so that these places are visible. */
  show: readonly Place[];
  /** The map follows this car instead. */
  follow?: Followed | undefined;
  /** Shows a pin in the middle, and gets its place when the person has moved the map. */
  choose?: ((place: Place) => void) | undefined;
}

const NO_LINE: readonly Place[] = [];

export function MapView({ city, marks, line = NO_LINE, approach = NO_LINE, surge, show, follow, choose, covered }: MapProps & { covered: Insets }) {
  const holder = useRef<HTMLDivElement>(null);
  const [map, setMap] = useState<SmallMap>();
  const [isMoving, setMoving] = useState(false);
  const [isAway, setAway] = useState(false);
  const [problem, setProblem] = useState<'unloaded' | 'unable'>();
  const chooseRef = useRef(choose);
  useEffect(() => {
    chooseRef.current = choose;
  }, [choose]);
  useEffect(() => {
    let made: SmallMap | undefined;
    let isGone = false;
    const moved = (place: Place) => {
      setMoving(false);
      chooseRef.current?.(place);
    };
    const draw = (module: { SmallMap: typeof SmallMap }) => {
      // The page can have changed while the file was loading.
      if (isGone || !holder.current) return;
      made = new module.SmallMap(holder.current, city, t().map, moved, () => setMoving(true));
      setMap(made);
    };
    // The app works without the map: without a network its file is missing, and without WebGL 2 it cannot start.
    import('./small-map').then(draw, () => setProblem('unloaded')).catch(() => setProblem('unable'));
    return () => {
      isGone = true;
      made?.remove();
    };
  }, [city]);
  // Browsers remember that a module has failed. The apps keep their trip and their order when the page is loaded again.
  useEffect(() => (problem === 'unloaded' ? whenBack(() => location.reload()) : undefined), [problem]);
  const dark = isDark.value;
  useEffect(() => map?.setDark(dark), [map, dark]);
  useEffect(() => map?.setMarks(marks), [map, marks]);
  useEffect(() => map?.setLine(line), [map, line]);
  useEffect(() => map?.setApproach(approach), [map, approach]);
  useEffect(() => map?.setSurge(surge ?? []), [map, surge]);
  useEffect(() => {
    map?.follow(follow, covered, setAway);
    map?.show(show, covered);
  }, [map, follow, show, covered]);
  const { top, right, bottom, left } = covered;
  return (
    <div class="map">
      <div class="map-canvas" ref={holder} />
      <div class="map-frame" style={{ inset: `${top}px ${right}px ${bottom}px ${left}px` }}>
        {problem ? (
          <p class="map-note" role="status">
            {t()[problem]}
            {problem === 'unloaded' && <button onClick={() => location.reload()}>{t().again}</button>}
          </p>
        ) : (
          <StreetsNote />
        )}
        {isAway && (
          <button class="map-return" onClick={() => map?.returnToCar()}>
            {t().back}
          </button>
        )}
      </div>
      {choose && (
        <div class="pin-frame" style={{ inset: `${top}px ${right}px ${bottom}px ${left}px` }}>
          <div class="pin" data-moving={isMoving} aria-hidden="true" />
        </div>
      )}
      {city.has_map && (
        <footer class="map-source" style={{ bottom: `${bottom + 4}px` }}>
          © OpenStreetMap
        </footer>
      )}
    </div>
  );
}
