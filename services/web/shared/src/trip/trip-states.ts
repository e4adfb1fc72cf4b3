/** The words for the state of a trip. They are the same in the console and in the apps of riders and drivers. */
import type { Schemas } from '../gateway/api';
import { texts } from '../locale/texts';

export type TripState = Schemas['OperatorTripView']['state'];

/** The states of a trip that is under way, in the order in which it passes them. */
export const OPEN_STATES: readonly TripState[] = ['REQUESTED', 'OFFERED', 'EN_ROUTE', 'ARRIVED', 'IN_PROGRESS'];
export const ENDED_STATES: readonly TripState[] = ['COMPLETED', 'CANCELLED', 'EXPIRED'];

const names = texts<Record<TripState, string>>(
  {
    SCHEDULED: 'Pre-booked',
    REQUESTED: 'Finding a driver',
    OFFERED: 'Offer pending',
    EN_ROUTE: 'Driver on the way',
    ARRIVED: 'Driver at the pickup',
    IN_PROGRESS: 'Passenger on board',
    COMPLETED: 'Completed',
    CANCELLED: 'Cancelled',
    EXPIRED: 'No driver found',
  },
  {
    SCHEDULED: 'Vorbestellt',
    REQUESTED: 'Fahrer wird gesucht',
    OFFERED: 'Fahrer wird gefragt',
    EN_ROUTE: 'Fahrer unterwegs',
    ARRIVED: 'Fahrer am Abholort',
    IN_PROGRESS: 'Fahrt läuft',
    COMPLETED: 'Beendet',
    CANCELLED: 'Storniert',
    EXPIRED: 'Kein Fahrer gefunden',
  },
);

export function stateName(state: TripState): string {
  return names()[state];
}
