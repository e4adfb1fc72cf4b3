/** Where the driver, the pickup and the destination of an offer are. */
import { useMemo } from 'preact/hooks';
import type { City } from '../../../shared/src/gateway/cities';
import { MapView } from '../../../shared/src/map/map-view';
import type { Mark } from '../../../shared/src/map/small-map';
import { position } from './position';
import type { Offer } from './shift';

const UNCOVERED = { top: 0, right: 0, bottom: 0, left: 0 };

export function OfferMap({ city, offer: { pickup, dropoff } }: { city: City; offer: Offer }) {
  // The map must not move with each position while the driver decides.
  const marks = useMemo(() => {
    const places = [['me', position.peek()], ['pickup', pickup], ['dropoff', dropoff]] as const;
    return places.flatMap(([look, at]): Mark[] => (at ? [{ id: look, at, look }] : []));
  }, [pickup, dropoff]);
  const show = useMemo(() => marks.map((mark) => mark.at), [marks]);
  return (
    <div class="offer-map" inert>
      <MapView city={city} marks={marks} show={show} covered={UNCOVERED} />
    </div>
  );
}
