/** The name of a place of a trip: what was chosen for it, or else the nearest address. */
import { placeTitle, type ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { City, Place } from '../../../shared/src/gateway/cities';
import { usePointAddress } from '../../../shared/src/places/point-address';
import { t } from '../texts';

interface Props {
  city: City;
  /** An open order has no destination. */
  at: Place | null | undefined;
  place: ChosenPlace | null | undefined;
}

export function TripPlace({ city, at, place }: Props) {
  const chosen = at ? placeTitle(place) : t().noDestination;
  const nearest = usePointAddress(city, chosen ? undefined : at);
  if (!chosen && nearest === undefined) return <span class="loading words" />;
  return <>{chosen ?? nearest?.name ?? t().pointOnMap}</>;
}
