/** Sets an end of the ride by a click on the map: the one whose field had the focus last. */
import { useRef, useState } from 'preact/hooks';
import type { Place as Point } from '../../../shared/src/gateway/cities';
import type { City } from '../live/feed';
import { placeAt } from './places';
import type { Ride } from './ride';
import type { End } from './way';

interface MapChoice {
  end: End;
  setEnd: (end: End) => void;
  chooseOnMap: (at: Point) => Promise<void>;
}

export function useMapChoice(city: City, ride: Ride, change: (part: Partial<Ride>) => void): MapChoice {
  const [end, setEnd] = useState<End>(ride.pickup ? 'dropoff' : 'pickup');
  const clicksRef = useRef(0);
  const chooseOnMap = async (at: Point): Promise<void> => {
    const click = ++clicksRef.current;
    const place = await placeAt(city, at);
    if (click !== clicksRef.current) return;
    change({ [end]: place });
    // With both ends known, the next click corrects this one.
    if (end === 'pickup' && !ride.dropoff) setEnd('dropoff');
  };
  return { end, setEnd, chooseOnMap };
}
