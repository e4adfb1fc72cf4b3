/** The pickup, the destination and the way on a map, so that the operator notices a wrong address, and the free cars. A click chooses a place. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { isWithin, type Place as Point } from '../../../shared/src/gateway/cities';
import type { Mark, SmallMap } from '../../../shared/src/map/small-map';
import '../../../shared/src/map/map.css';
import { StreetsNote } from '../../../shared/src/map/streets-note';
import { MeetingPoint } from '../../../shared/src/places/meeting-point';
import { stopMarks, useRoute } from '../../../shared/src/places/route';
import { isDark } from '../../../shared/src/page/theme';
import type { LiveCity } from '../live/feed';
import { say } from '../parts/notice';
import { t } from '../locale/language';
import { positionOf, useFreeCars, type Nearest } from './free-cars';
import type { Place } from './places';
import type { Stop } from './ride';

const COVERED = { top: 50, right: 0, bottom: 0, left: 0 };

export type End = 'pickup' | 'dropoff';

interface Props {
  city: LiveCity;
  pickup: Place | undefined;
  dropoff: Place | undefined;
  stops: readonly Stop[];
  nearest: Nearest | undefined;
  /** What a click sets. */
  end: End;
  choose: (at: Point) => void;
}

export function Way({ city: live, pickup, dropoff, stops, nearest, end, choose }: Props) {
  const { city } = live;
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
    const nothing = () => undefined;
    // Without WebGL there is no map, but the form works.
    import('../../../shared/src/map/small-map').then((module) => {
      // The page can have changed while the file was loading.
      if (isGone || !holder.current) return;
      made = new module.SmallMap(holder.current, area, t('Pickup and destination', 'Abholort und Ziel'), nothing, nothing);
      made.onClick((at) => (isWithin(area, at) ? chooseRef.current(at) : say(t('This place is outside of the service area.', 'Dieser Ort liegt außerhalb des Fahrgebiets.'))));
      setMap(made);
    }).catch(nothing);
    return () => {
      isGone = true;
      made?.remove();
    };
  }, [city]);
  const between = useMemo(() => stops.flatMap((stop) => stop.place ?? []), [stops]);
  const marks = useMemo(() => {
    const ends = [
      { look: 'pickup', label: t('Pickup', 'Abholort'), at: pickup },
      { look: 'dropoff', label: t('Destination', 'Ziel'), at: dropoff },
    ] as const;
    return [...ends.flatMap(({ look, label, at }): Mark[] => (at ? [{ id: look, look, label, at }] : [])), ...stopMarks(between)];
  }, [pickup, dropoff, between]);
  const dark = isDark.value;
  useEffect(() => map?.setDark(dark), [map, dark]);
  const { line, show } = useRoute(city.id, pickup, dropoff, between);
  const cars = useFreeCars(live, pickup);
  const first = nearest?.driver;
  const minutes = nearest?.minutes;
  useEffect(() => {
    const carMarks = cars.map(({ driver, ...at }): Mark => ({ id: driver, at, look: 'free-car', ...(driver === first && { label: `${minutes} min` }) }));
    map?.setMarks([...carMarks, ...marks]);
  }, [map, marks, cars, first, minutes]);
  useEffect(() => {
    map?.setLine(line);
  }, [map, line]);
  // The map takes in the nearest car once. It must not move under the pointer when another car is nearer.
  const hasFirst = !!first;
  const firstRef = useRef(first);
  useEffect(() => {
    firstRef.current = first;
  });
  useEffect(() => {
    const car = hasFirst && firstRef.current ? positionOf(live, firstRef.current) : undefined;
    map?.show(car ? [...show, car] : show, COVERED);
  }, [map, live, show, hasFirst]);
  return (
    <div class="card booking-map">
      <div class="map">
        <div class="map-canvas" ref={holder} />
        <StreetsNote />
        {city.has_map && <footer class="map-source">© OpenStreetMap contributors</footer>}
      </div>
      {map && <p class="map-hint">{end === 'pickup' ? t('Click the map to set the pickup', 'Ein Klick auf die Karte setzt den Abholort') : t('Click the map to set the destination', 'Ein Klick auf die Karte setzt das Ziel')}</p>}
      <div class="meeting-points">
        <MeetingPoint city={city} end="pickup" place={pickup} stop={line[0]} />
        <MeetingPoint city={city} end="dropoff" place={dropoff} stop={line.at(-1)} />
      </div>
    </div>
  );
}
