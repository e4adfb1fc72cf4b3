/** The rides near the driver that others got within the last hour, and why. */
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { LoadingRows } from '../../../shared/src/page/lazy';
import { kilometres, minutes, when } from '../../../shared/src/locale/local';
import { Problem } from '../../../shared/src/page/problem';
import { texts } from '../../../shared/src/locale/texts';
import { Page } from '../parts/page';
import { driverProblem } from '../problems';

const t = texts(
  {
    title: 'Missed rides',
    text: 'Rides near you within the last hour, and why another driver got them.',
    none: 'No missed rides near you.',
    distance: (way: string, time: string) => `${way} away, ${time} drive`,
    FARTHER: (time: string) => `The other driver was only ${time} away.`,
    OTHER_RIDE: () => 'You were matched with another ride at the same time.',
    SHORTER_IN_TOTAL: () => 'You were closer, but this match gave all riders a shorter total wait.',
    QUEUE: () => 'The other driver was first at the rank.',
    KEPT: () => 'Your car is reserved for riders who need its equipment, and another car was nearby.',
    NOT_TAKEN: () => 'You had declined, missed or released this ride.',
  },
  {
    title: 'Entgangene Aufträge',
    text: 'Fahrten in Ihrer Nähe in der letzten Stunde, und warum jemand anders sie bekam.',
    none: 'Niemand anders bekam eine Fahrt in Ihrer Nähe.',
    distance: (way, time) => `${way} von Ihnen, ${time} Fahrt`,
    FARTHER: (time) => `Der andere Wagen war nur ${time} entfernt.`,
    OTHER_RIDE: () => 'Sie waren gleichzeitig für eine andere Fahrt vorgesehen.',
    SHORTER_IN_TOTAL: () => 'Sie waren näher, aber so warteten alle Fahrgäste zusammen kürzer.',
    QUEUE: () => 'Der andere Wagen war der erste am Halteplatz.',
    KEPT: () => 'Ihr Wagen bleibt für Fahrgäste frei, die seine Ausstattung brauchen, und ein anderer war in der Nähe.',
    NOT_TAKEN: () => 'Sie hatten diese Fahrt abgelehnt, nicht angenommen oder zurückgegeben.',
  },
);

export function MissedRides({ city }: { city: City }) {
  const [rides, setRides] = useState<readonly Schemas['MissedRideView'][]>();
  const [problem, setProblem] = useState<string>();
  const [round, setRound] = useState(0);
  useEffect(() => {
    setProblem(undefined);
    get('/v1/driver/missed-rides', { query: { city: city.id } }).then(
      (answer) => setRides(answer.rides),
      (error: unknown) => setProblem(driverProblem(error)),
    );
  }, [city, round]);
  return (
    <Page title={t().title}>
      <p>{t().text}</p>
      <Problem text={problem} again={() => setRound(round + 1)} />
      {!rides && !problem && <LoadingRows />}
      {rides?.length === 0 && <p class="card">{t().none}</p>}
      {rides && rides.length > 0 && (
        <ul class="card entries">
          {rides.map((ride) => (
            <li key={`${ride.at} ${ride.distance_m} ${ride.eta_s}`}>
              <span>
                {t()[ride.reason](minutes(ride.chosen_eta_s))}
                <small>
                  {ride.at && when(ride.at, city.time_zone, 'moment')}
                  {ride.eta_s > 0 && ` · ${t().distance(kilometres(ride.distance_m), minutes(ride.eta_s))}`}
                </small>
              </span>
            </li>
          ))}
        </ul>
      )}
    </Page>
  );
}
