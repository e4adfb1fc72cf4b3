/** When a ride begins: at once, at a later time, or several times. */
import { instantOf, localText } from '../../../shared/src/locale/zone';
import type { LiveCity } from '../live/feed';
import { t } from '../locale/language';
import { firstPlan, PlanFields, type Plan } from './several';

/** A ride for later is by default this far ahead. */
const AHEAD_MS = 60 * 60_000;

/** `at` is the local time, as it is typed. */
export type When = { kind: 'now' } | { kind: 'later'; at: string; waitsForCall: boolean } | { kind: 'several'; plan: Plan };

/** The time as a field of requests. It is undefined for a series, and while a part of the date is being typed. */
export function timeFields(when: When, zone: string): { pickup_at?: string } | undefined {
  if (when.kind === 'now') return {};
  const isComplete = when.kind === 'later' && /^2\d{3}-/.test(when.at);
  return isComplete ? { pickup_at: new Date(instantOf(when.at, zone)).toISOString() } : undefined;
}

/** `booked` is the time of an edited booking, which may stay although it has passed. */
export function WhenFields({ city: live, when, change, booked }: { city: LiveCity; when: When; change: (when: When) => void; booked?: When }) {
  const { name, time_zone: zone } = live.city;
  const now = localText(live.now(), zone);
  const choice = (kind: When['kind'], text: string, first: () => When) => (
    <label class="choice">
      <input type="radio" name="when" checked={when.kind === kind} onChange={() => change(first())} /> {text}
    </label>
  );
  return (
    <>
      <fieldset>
        <legend>{t('When', 'Wann')}</legend>
        {choice('now', t('Now', 'Jetzt'), () => ({ kind: 'now' }))}
        {choice('later', t('Later', 'Später'), () => ({ kind: 'later', at: localText(live.now() + AHEAD_MS, zone), waitsForCall: false }))}
        {!booked && choice('several', t('Repeat booking', 'Dauerauftrag'), () => ({ kind: 'several', plan: firstPlan(live.now(), zone) }))}
        {when.kind === 'later' && (
          <>
            <input type="datetime-local" name="at" aria-label={t(`Pickup time in ${name}`, `Abholzeit in ${name}`)} value={when.at} onInput={(event) => change({ ...when, at: event.currentTarget.value })} min={booked?.kind === 'later' && booked.at === when.at ? undefined : now} required />
            <label class="choice">
              <input type="checkbox" checked={when.waitsForCall} onChange={() => change({ ...when, waitsForCall: !when.waitsForCall })} /> {t('Will-call', 'Auf Abruf')}
            </label>
          </>
        )}
      </fieldset>
      {when.kind === 'several' && <PlanFields plan={when.plan} change={(plan) => change({ kind: 'several', plan })} today={now.slice(0, 10)} />}
    </>
  );
}
