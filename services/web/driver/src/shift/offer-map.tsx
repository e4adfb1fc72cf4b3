/** The route of an offer: from the driver to the pickup, and through the stops to the destination. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { City } from '../../../shared/src/gateway/cities';
import { texts } from '../../../shared/src/locale/texts';
import { MapView, type Mark } from '../../../shared/src/map/map-view';
import { useRoute } from '../../../shared/src/places/route';
import { position } from './position';
import type { Offer } from './shift';

const t = texts({ pickup: 'Pickup', destination: 'Destination' }, { pickup: 'Abholung', destination: 'Ziel' });

const UNCOVERED = { top: 0, right: 0, bottom: 0, left: 0 };

export function OfferMap({ city, offer: { pickup, stops, dropoff } }: { city: City; offer: Offer }): JSX.Element {
  // The map must not move with each position while the driver decides.
  const [me] = useState(position.peek());
  const approach = useRoute(city.id, me, pickup);
  const ride = useRoute(city.id, pickup, dropoff, stops);
  const show = useMemo(() => [...approach.show, ...ride.show], [approach, ride]);
  // Each label is on the side that faces away from the other end.
  const isNorthbound = !!pickup && !!dropoff && pickup.lat < dropoff.lat;
  const marks = stops.map((at, index): Mark => ({ id: `stop ${index}`, at, look: 'stop' }));
  if (me) marks.push({ id: 'me', at: me, look: 'me' });
  if (pickup) marks.push({ id: 'pickup', at: pickup, look: 'pickup', label: t().pickup, isLabelBelow: isNorthbound });
  if (dropoff) marks.push({ id: 'dropoff', at: dropoff, look: 'dropoff', label: t().destination, isLabelBelow: !isNorthbound });
  return (
    <div class="offer-map" inert>
      <MapView city={city} marks={marks} line={ride.line} approach={approach.line} show={show} covered={UNCOVERED} />
    </div>
  );
}
