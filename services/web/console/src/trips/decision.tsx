/** Why a trip got its driver: the recorded decision of dispatch, with the other drivers who were considered. */
import { get, type ApiError, type Schemas } from '../../../shared/src/gateway/api';
import { distance, roughly } from '../../../shared/src/locale/format';
import { reasonToWait } from '../live/reason';
import { Waiting } from '../parts/layout';
import { useLoaded } from '../parts/data/load';
import { DriverName } from '../parts/name';
import { readable } from '../parts/data/names';
import { t } from '../locale/language';
import { operatorsChoice } from './choice';

/** Further candidates are rarely close to being chosen. */
const SHOWN_MAX = 8;
const SHORT_SENTENCES = 2;
/** How dispatch works at the moment, and not why this driver was chosen. */
const ABOUT_POLICY = /^Policy |^The trip is in arm /;
const OWN_TRIP = /^Trip \S+ /;
const OTHER_TRIP = / went to trip \S+ /;

interface Props {
  trip: string;
  /** Without them, they are loaded. */
  events?: Schemas['EventView'][];
  isShort?: boolean;
  /** The state of the trip, if its rider still waits for a driver. */
  waits?: string | undefined;
}

export function WhyThisDriver({ trip, events, isShort = false, waits }: Props) {
  const history = useLoaded(events ? undefined : trip, async (signal) => (await get('/v1/operator/trips/{id}', { id: trip, signal })).events);
  const { value: decision, problem, reload } = useLoaded(trip, (signal) =>
    get('/v1/operator/trips/{id}/decision', { id: trip, signal }).catch((error: ApiError) => {
      // Dispatch has not decided yet, or has deleted an old decision.
      if (error.status === 404) return null;
      throw error;
    }),
  );
  const known = events ?? history.value;
  const choice = known && operatorsChoice(known);
  if (choice) {
    return (
      <div class="decision">
        {isShort && <h3>{t('Why this driver', 'Warum dieser Fahrer')}</h3>}
        <p>{choice.note ? t(`Chosen by an operator: ${choice.note}`, `Von der Zentrale gewählt: ${choice.note}`) : t('Chosen by an operator.', 'Von der Zentrale gewählt.')}</p>
      </div>
    );
  }
  if (decision === undefined || (!known && !history.problem)) return <Waiting problem={problem} reload={reload} lines={2} />;
  if (decision === null) return isShort ? null : <p class="hint">{t('No dispatch decision is stored for this trip. It may have expired.', 'Zu dieser Fahrt gibt es keine Entscheidung, oder sie ist zu alt.')}</p>;
  // The first sentence repeats what the reason to wait says.
  const sentences = decision.words.slice(waits ? 1 : 0).filter((sentence) => !ABOUT_POLICY.test(sentence)).slice(0, isShort ? SHORT_SENTENCES : undefined);
  const details = isShort ? [] : decision.words.filter((sentence) => ABOUT_POLICY.test(sentence));
  const considered = decision.considered.slice(0, isShort ? 0 : SHOWN_MAX);
  const slowest = Math.max(...considered.map((one) => one.eta_s), 1);
  return (
    <div class="decision">
      {isShort && <h3>{waits ? t('Why the rider is still waiting', 'Warum der Fahrgast noch wartet') : t('Why this driver', 'Warum dieser Fahrer')}</h3>}
      {waits && <p>{reasonToWait(decision, waits)}</p>}
      {sentences.map((sentence) => (
        <p key={sentence}>{readable(sentence.replace(OWN_TRIP, 'This trip ').replace(OTHER_TRIP, ' went to another trip '))}</p>
      ))}
      {considered.length > 0 && (
        <div class="scrolls">
          <table>
            <caption class="unseen">{t('Drivers considered', 'Fahrer, die in Frage kamen')}</caption>
            <thead>
              <tr>
                <th>{t('Driver', 'Fahrer')}</th>
                <th class="number">{t('Time to pickup', 'Anfahrt')}</th>
                <th class="number">{t('Distance', 'Entfernung')}</th>
              </tr>
            </thead>
            <tbody>
              {considered.map((one) => (
                <tr key={one.driver} aria-current={one.driver === decision.driver || undefined}>
                  <td>
                    <a href={`/console/drivers/${one.driver}`}>
                      <DriverName id={one.driver} />
                    </a>
                    {one.driver === decision.driver && <span class="badge">{t('chosen', 'gewählt')}</span>}
                  </td>
                  <td class="number">
                    <span class="drive" style={{ width: `${Math.max((one.eta_s / slowest) * 100, 3)}px` }} />
                    {roughly(one.eta_s)}
                  </td>
                  <td class="number">{distance(one.distance_m)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {details.length > 0 && (
        <details class="ids">
          <summary>{t('Details', 'Details')}</summary>
          <p class="hint">{details.map(readable).join(' ')}</p>
        </details>
      )}
    </div>
  );
}
