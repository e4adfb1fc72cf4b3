/** What was chosen for a point, or else its nearest address. */
import { placeTitle, type ChosenPlace } from '../../../shared/src/places/chosen-place';
import type { City, Place } from '../../../shared/src/gateway/cities';
import { usePointAddress } from '../../../shared/src/places/point-address';

/** Of a point that `isRough`, only the district is right. */
export function PlaceName({ city, at, chosen, isRough = false }: { city: City; at: Place | null; chosen: ChosenPlace | null; isRough?: boolean }) {
  const name = placeTitle(chosen);
  const nearest = usePointAddress(city, name ? undefined : at);
  if (!at || (!name && nearest === null && !chosen?.entrance)) return null;
  if (isRough && nearest) return <span class="place">{nearest.area ?? `≈ ${nearest.name}`}</span>;
  const detail = name ? chosen?.address !== name && chosen?.address : nearest?.area;
  return (
    <span class="place">
      {name ?? (nearest === undefined ? <span class="loading words" /> : nearest?.name)}
      {chosen?.entrance && <span class="entrance">{chosen.entrance}</span>}
      {detail && <small>{detail}</small>}
    </span>
  );
}
