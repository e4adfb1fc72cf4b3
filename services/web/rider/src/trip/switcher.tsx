/** Switches between the trips that run at the same time, and those whose end the rider has not seen. */
import { stateName } from '../../../shared/src/trip/trip-states';
import { ended, running, show, type Trip } from './rides';
import { t } from '../texts';

export function Switcher({ shown }: { shown: Trip }) {
  // A trip keeps its place when it changes or ends.
  const all = [...running.value, ...ended.value].toSorted((a, b) => Date.parse(a.created_at!) - Date.parse(b.created_at!));
  if (all.length === 1) return shown.passenger && <p class="hint">{t().rideFor(shown.passenger.name)}</p>;
  return (
    <div class="choices switcher" role="group" aria-label={t().yourTrips}>
      {all.map((trip) => (
        <button key={trip.id} aria-pressed={trip.id === shown.id} onClick={() => show(trip.id)}>
          {trip.passenger?.name ?? t().you} <small>{stateName(trip.state)}</small>
        </button>
      ))}
    </div>
  );
}
