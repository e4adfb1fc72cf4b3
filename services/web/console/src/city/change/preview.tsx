/** What a change would do before it is saved: to example rides, to the city's recent rides, and to the rules. */
import { useEffect, useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import type { paths } from '../../../../shared/generated/api';
import { money, roughly } from '../../../../shared/src/locale/format';
import { distanceUnit, longDistance } from '../../../../shared/src/locale/units';
import { decimal, t } from '../../locale/language';
import { Loading } from '../../parts/layout';
import { differenceLines } from './difference-words';
import { Lines, OldAndNew } from './lines';
import { changeProblem } from './refusal-words';
import { className, type SavedRules } from '../saved-rules';
import { dateInWords } from '../words';

type Change = paths['/v1/operator/rules/changes']['post']['requestBody']['content']['application/json'];
export type Edit = Change['edit'];
type Result = Schemas['RulesPreviewView'];

/** The pause after a key, before the preview is asked for. */
const TYPING_MS = 300;
/** The example rides, in the city's unit of distance and in minutes. */
const LENGTHS = {
  km: [[3, 8], [10, 20], [30, 40]],
  mi: [[2, 8], [6, 20], [20, 40]],
} as const;
const USUAL_LENGTH = 1;
/** A price that changes by this factor is more often a slip of the finger than a wish. */
const SUSPICIOUS_FACTOR = 2;

function lengths() {
  const { symbol, metres } = distanceUnit();
  return LENGTHS[symbol].map(([count, minutes]) => ({ distance_m: Math.round(count * metres), duration_s: minutes * 60 }));
}

export function previewOf(change: Change, length = USUAL_LENGTH, signal?: AbortSignal): Promise<Result> {
  return post('/v1/operator/rules/preview', { ...change, ...lengths()[length]! }, signal ? { signal } : {});
}

/** The preview of a change, which follows it while the operator types. */
export function usePreview(change: Change | undefined, currency: string) {
  const [length, setLength] = useState(USUAL_LENGTH);
  const [answer, setAnswer] = useState<{ of: string; result?: Result; problem?: string }>();
  const asked = change && JSON.stringify([change, length]);
  useEffect(() => {
    if (!asked) return undefined;
    const stop = new AbortController();
    const ask = () =>
      previewOf(...(JSON.parse(asked) as [Change, number]), stop.signal).then(
        (result) => !stop.signal.aborted && setAnswer({ of: asked, result }),
        (error: unknown) => !stop.signal.aborted && setAnswer({ of: asked, problem: changeProblem(error, currency) }),
      );
    const timer = setTimeout(ask, TYPING_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [asked, currency]);
  const { result, problem } = (asked && answer) || {};
  return { result, problem, isLoading: Boolean(asked) && answer?.of !== asked, length, setLength };
}

/** A dialog without fields shows only the preview, so there is nothing to confirm before it has loaded. */
export function awaitsPreview({ result, isLoading }: ReturnType<typeof usePreview>, hasFields: boolean): boolean {
  return !hasFields && isLoading && !result;
}

export function Preview({ preview, rules, missing }: { preview: ReturnType<typeof usePreview>; rules: SavedRules; missing: string }) {
  const { result, problem, isLoading, length, setLength } = preview;
  return (
    // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- the keyboard must be able to scroll it
    <section class="change-preview" aria-label={t('Preview', 'Vorschau')} aria-busy={isLoading} tabIndex={0}>
      {!result && !isLoading && (
        <div>
          <h3>{t('Preview', 'Vorschau')}</h3>
          <p class="hint">{problem ? t('No preview is available for this change.', 'Für diese Änderung gibt es keine Vorschau.') : missing}</p>
        </div>
      )}
      {!result && isLoading && <Loading />}
      {result && <Effects result={result} rules={rules} length={length} setLength={setLength} />}
    </section>
  );
}

/** The first example in one line, for screens on which the preview is below the fields. */
export function Summary({ preview: { result, length }, rules }: { preview: ReturnType<typeof usePreview>; rules: SavedRules }) {
  const example = result?.example_rides[0];
  if (!example) return null;
  const amount = (minor: number) => money({ amount_minor: minor, currency: rules.currency });
  const subject = `${className(rules, example.product)}, ${longDistance(lengths()[length]!.distance_m)}, ${example.time}`;
  return (
    <div class="change-summary" aria-hidden="true">
      <Lines lines={[{ subject, before: amount(example.before_minor), after: amount(example.after_minor) }]} />
    </div>
  );
}

function Effects({ result, rules, length, setLength }: { result: Result; rules: SavedRules; length: number; setLength: (length: number) => void }) {
  const { example_rides: examples, differences, recent_rides: recent } = result;
  const amount = (minor: number) => money({ amount_minor: minor, currency: rules.currency });
  const lines = differenceLines(differences, rules);
  const isSuspicious = examples.some(({ before_minor: before, after_minor: after }) => after > before * SUSPICIOUS_FACTOR || before > after * SUSPICIOUS_FACTOR);
  const needsRestart = differences.values.some(({ key, before }) => before != null && /^reposition\.(?!suggestions$|place_values$)/.test(key));
  return (
    <>
      {examples.length > 0 && (
        <div>
          <div class="part-head">
            <h3>{t('Sample fares', 'Beispielpreise')}</h3>
            <select aria-label={t('Ride length', 'Fahrtlänge')} value={length} onChange={(event) => setLength(Number(event.currentTarget.value))}>
              {lengths().map((ride, at) => (
                <option key={ride.distance_m} value={at}>
                  {longDistance(ride.distance_m)}, {roughly(ride.duration_s)}
                </option>
              ))}
            </select>
          </div>
          <div role="status">
            <ul class="change-lines prices">
              {examples.map(({ product, date, time, before_minor: before, after_minor: after }) => (
                <li key={`${product} ${date} ${time} ${before} ${after}`}>
                  <span>
                    {className(rules, product)}
                    <small>
                      {dateInWords(date, 'weekday')}, {time}
                    </small>
                  </span>
                  <OldAndNew before={amount(before)} after={amount(after)} />
                </li>
              ))}
            </ul>
            {isSuspicious && <p class="change-warning">{t('A price would more than double, or fall by more than half. Please check the amounts.', 'Ein Preis würde sich mehr als verdoppeln oder halbieren. Bitte prüfen Sie die Beträge.')}</p>}
          </div>
        </div>
      )}
      {examples.length > 0 && <RecentRides sums={recent} amount={amount} />}
      <div>
        <h3>{t('Changes', 'Änderungen')}</h3>
        {lines.length > 0 ? <Lines lines={lines} /> : <p class="hint">{t('No prices or rules changed.', 'Keine Preise oder Regeln geändert.')}</p>}
      </div>
      {needsRestart && <p class="change-warning">{t('Repositioning rules take effect when the dispatch service restarts.', 'Regeln, wo freie Fahrer warten, gelten nach dem nächsten Neustart der Disposition.')}</p>}
      {examples.length > 0 && <p class="hint">{t('Existing bookings keep their price.', 'Schon bestellte Fahrten behalten ihren Preis.')}</p>}
    </>
  );
}

function RecentRides({ sums, amount }: { sums: Result['recent_rides']; amount: (minor: number) => string }) {
  if (!sums) return <p class="hint">{t('Recent rides could not be loaded.', 'Die letzten Fahrten können gerade nicht gelesen werden.')}</p>;
  if (sums.count === 0) return <p class="hint">{t('There are no completed rides to compare yet.', 'Es gibt noch keine beendeten Fahrten zum Vergleich.')}</p>;
  const { count, dearer_count: dearer, cheaper_count: cheaper } = sums;
  const line = (subject: string, before: number, after: number) => {
    const sign = after > before ? '+' : '−';
    const share = before > 0 ? ` (${sign}${decimal((Math.abs(after - before) / before) * 100)} %)` : '';
    return { subject, before: amount(before), after: amount(after), note: after === before ? '' : `${sign}${amount(Math.abs(after - before))}${share}` };
  };
  return (
    <div>
      <h3>{count === 1 ? t('Your last ride', 'Ihre letzte Fahrt') : t(`Your last ${count} rides`, `Ihre letzten ${count} Fahrten`)}</h3>
      <Lines lines={[line(t('Riders pay', 'Fahrgäste zahlen'), sums.before_minor, sums.after_minor), line(t('Drivers earn', 'Fahrer verdienen'), sums.drivers_before_minor, sums.drivers_after_minor)]} />
      <p class="hint">{t(`More expensive: ${dearer}. Cheaper: ${cheaper}. Each is priced for its weekday and time, without surge.`, `Teurer: ${dearer}. Billiger: ${cheaper}. Jede an ihrem Wochentag und zu ihrer Zeit, ohne hohe Nachfrage.`)}</p>
    </div>
  );
}
