/** The state of a trip as a coloured label. */
import { stateName, type TripState } from '../../../shared/src/trip/trip-states';
import './state-chip.css';

export function StateChip({ state }: { state: TripState }) {
  return (
    <span class="state-chip" data-state={state}>
      {stateName(state)}
    </span>
  );
}
