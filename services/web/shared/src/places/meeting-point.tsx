/** Says where the car stops, if it cannot come to a place. */
import { useEffect, useState } from 'preact/hooks';
import type { Place } from '../gateway/cities';
import { distance } from '../locale/format';
import { nearestPlace } from './places';
import { walkM } from './route';
import { texts } from '../locale/texts';

const t = texts(
  {
    pickup: (walk: string) => `No car can reach the pickup. The meeting point is ${walk} away.`,
    pickupNear: (walk: string, name: string) => `The meeting point is at the street near ${name}, ${walk} from the pickup.`,
    dropoff: (walk: string) => `No car can reach the destination. The ride ends ${walk} before it.`,
    dropoffNear: (walk: string, name: string) => `The ride ends at the street near ${name}, ${walk} from the destination.`,
  },
  {
    pickup: (walk) => `Kein Auto kommt bis zum Abholort. Der Treffpunkt ist ${walk} entfernt.`,
    pickupNear: (walk, name) => `Der Treffpunkt ist an der Straße bei ${name}, ${walk} vom Abholort.`,
    dropoff: (walk) => `Kein Auto kommt bis zum Ziel. Die Fahrt endet ${walk} davor.`,
    dropoffNear: (walk, name) => `Die Fahrt endet an der Straße bei ${name}, ${walk} vom Ziel.`,
  },
);

interface Props {
  city: { id: string };
  end: 'pickup' | 'dropoff';
  place: Place | null | undefined;
  /** The end of the way along the streets. */
  stop: Place | undefined;
}

export function MeetingPoint({ city, end, place, stop }: Props) {
  const walk = walkM(place, stop);
  const far = walk === undefined ? undefined : stop;
  const [name, setName] = useState<string>();
  useEffect(() => {
    let isCurrent = true;
    setName(undefined);
    if (far) void nearestPlace(city, far).then((found) => isCurrent && setName(found?.name));
    return () => {
      isCurrent = false;
    };
  }, [city, far]);
  if (walk === undefined) return null;
  return (
    <p class="meeting-point" role="status">
      {name ? t()[`${end}Near`](distance(walk), name) : t()[end](distance(walk))}
    </p>
  );
}
