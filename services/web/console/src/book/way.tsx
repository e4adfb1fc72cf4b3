/** The pickup, the destination and the way on a map, so that the operator notices a wrong address, and the free cars. A click chooses a place. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Place as Point } from '../../../shared/src/gateway/cities';
import type { Mark, SmallMap } from '../../../shared/src/map/small-map';
import { MeetingPoint } from '../../../shared/src/places/meeting-point';
import { stopMarks, useRoute } from '../../../shared/src/places/route';
import type { LiveCity } from '../live/feed';
import { ClickableMap } from '../parts/clickable-map';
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
  const [map, setMap] = useState<SmallMap>();
  const between = useMemo(() => stops.flatMap((stop) => stop.place ?? []), [stops]);
  const marks = useMemo(() => {
    const ends = [
      { look: 'pickup', label: t('Pickup', 'Abholort'), at: pickup },
      { look: 'dropoff', label: t('Destination', 'Ziel'), at: dropoff },
    ] as const;
    return [...ends.flatMap(({ look, label, at }): Mark[] => (at ? [{ id: look, look, label, at }] : [])), ...stopMarks(between)];
  }, [pickup, dropoff, between]);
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
  const hint = end === 'pickup' ? t('Click the map to set the pickup', 'Ein Klick auf die Karte setzt den Abholort') : t('Click the map to set the destination', 'Ein Klick auf die Karte setzt das Ziel');
  return (
    <ClickableMap city={city} title={t('Pickup and destination', 'Abholort und Ziel')} hint={hint} choose={choose} ready={setMap}>
      <div class="meeting-points">
        <MeetingPoint city={city} end="pickup" place={pickup} stop={line[0]} />
        <MeetingPoint city={city} end="dropoff" place={dropoff} stop={line.at(-1)} />
      </div>
    </ClickableMap>
  );
}
