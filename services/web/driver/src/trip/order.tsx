/** What was ordered besides the two ends of a ride: how many people ride, and where the car stops. */
import type { City } from '../../../shared/src/gateway/cities';
import { minutes } from '../../../shared/src/locale/local';
import { texts } from '../../../shared/src/locale/texts';
import { PlaceName } from './place-name';
import type { Trip } from '../shift/shift';

const t = texts(
  {
    passengers: (count: number) => `${count} passengers`,
    luggage: (count: number) => (count === 1 ? '1 piece of luggage' : `${count} pieces of luggage`),
    stops: 'Stops',
    stop: 'Stop',
    wait: (time: string) => `Stop with a wait of ${time}`,
    open: 'Ask the passenger for the destination',
  },
  {
    passengers: (count) => `${count} Fahrgäste`,
    luggage: (count) => (count === 1 ? '1 Gepäckstück' : `${count} Gepäckstücke`),
    stops: 'Zwischenhalte',
    stop: 'Halt',
    wait: (time) => `Halt mit ${time} Wartezeit`,
    open: 'Der Fahrgast nennt das Ziel',
  },
);

export function Counts({ order: { passengers, luggage } }: { order: Pick<Trip, 'passengers' | 'luggage'> }) {
  const counts = [passengers !== null && passengers > 1 && t().passengers(passengers), luggage > 0 && t().luggage(luggage)].filter(Boolean);
  return counts.length > 0 ? <p class="needs">{counts.join(', ')}</p> : null;
}

export function Stops({ city, stops }: { city: City; stops: Trip['stops'] }) {
  if (stops.length === 0) return null;
  return (
    <ol class="stops" aria-label={t().stops}>
      {stops.map((stop) => (
        <li key={`${stops.indexOf(stop)} ${stop.lat} ${stop.lon}`}>
          <small>{stop.wait_s > 0 ? t().wait(minutes(stop.wait_s)) : t().stop}</small>
          <PlaceName city={city} at={stop} chosen={stop.place} />
        </li>
      ))}
    </ol>
  );
}

export function Destination({ city, order, isRough = false }: { city: City; order: Pick<Trip, 'dropoff' | 'dropoff_place'>; isRough?: boolean }) {
  return order.dropoff ? <PlaceName city={city} at={order.dropoff} chosen={order.dropoff_place} isRough={isRough} /> : <span class="place">{t().open}</span>;
}
