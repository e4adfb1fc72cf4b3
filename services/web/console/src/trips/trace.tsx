/**
 * What each service did for a trip, as a waterfall. A ride lasts many minutes, and each step some milliseconds. So steps that
 * follow each other closely are shown together, with a scale of their own.
 */
import { useCallback, useEffect, useState } from 'preact/hooks';
import { ApiError, get, type Schemas } from '../../../shared/src/gateway/api';
import { roughly } from '../../../shared/src/locale/format';
import { Scrolls } from '../parts/scrolls';
import { decimal, t } from '../locale/language';
import { problemText } from '../locale/problems';

type Span = Schemas['SpanView'];
type Trace = Schemas['TraceView'];

/** A longer pause begins a new group. */
const PAUSE_US = 700_000;

interface Step {
  span: Span;
  depth: number;
}

interface Group {
  start: number;
  end: number;
  steps: Step[];
}

/** Groups the spans by time, each with children below their parents. */
export function groupsOf(spans: readonly Span[]): Group[] {
  const groups: { start: number; end: number; spans: Span[] }[] = [];
  for (const span of spans) {
    const last = groups.at(-1);
    const end = span.start_us + span.duration_us;
    if (last && span.start_us - last.end < PAUSE_US) {
      last.spans.push(span);
      last.end = Math.max(last.end, end);
    } else {
      groups.push({ start: span.start_us, end, spans: [span] });
    }
  }
  return groups.map(({ start, end, spans: all }) => {
    const known = new Set(all.map((span) => span.id));
    const children = new Map<string, Span[]>();
    for (const span of all) {
      const parent = span.parent && known.has(span.parent) && span.parent !== span.id ? span.parent : '';
      children.set(parent, [...(children.get(parent) ?? []), span]);
    }
    const steps: Step[] = [];
    const add = (parent: string, depth: number) => {
      const found = children.get(parent) ?? [];
      // Each span is shown once, also if the trace has a circle.
      children.delete(parent);
      for (const span of found) {
        steps.push({ span, depth });
        add(span.id, depth + 1);
      }
    };
    add('', 0);
    return { start, end, steps };
  });
}

/** `0.4 ms`, `12 ms` or `3.2 s` */
function short(us: number): string {
  if (us < 10_000) return `${decimal(us / 1000)} ms`;
  return us < 1_000_000 ? `${Math.round(us / 1000)} ms` : `${decimal(us / 1_000_000)} s`;
}

/** `hexcab.trip.v1.TripService/AcceptOffer` without its package. */
function shortName(name: string): string {
  return name.replace(/\bhexcab(\.\w+)*\.(?=\w+\/)/, '');
}

/** Without `isShown`, a button loads the trace. */
export function TripTrace({ trip, isShown = false }: { trip: string; isShown?: boolean }) {
  const [trace, setTrace] = useState<Trace>();
  const [problem, setProblem] = useState<string>();
  const [isLoading, setLoading] = useState(false);
  const load = useCallback(() => {
    setLoading(true);
    get('/v1/operator/trips/{id}/trace', { id: trip })
      .then(
        (found) => {
          setTrace(found);
          setProblem(undefined);
        },
        (error: ApiError) => setProblem(problemText(error)),
      )
      .finally(() => setLoading(false));
  }, [trip]);
  useEffect(() => {
    if (isShown) load();
  }, [isShown, load]);
  const groups = trace ? groupsOf(trace.spans) : [];
  const services = new Set(trace?.spans.map((span) => span.service));
  return (
    <div class="trace">
      {!trace && (
        <p>
          <button onClick={load} disabled={isLoading}>
            {t('Show the trace', 'Trace zeigen')}
          </button>
        </p>
      )}
      {problem && <p role="alert">{problem}</p>}
      {trace && (
        <p class="hint">
          {trace.spans.length} {t('spans in', 'Spans in')} {services.size} {t('services. Open a group to see its spans.', 'Diensten. Öffnen Sie eine Gruppe, um ihre Spans zu sehen.')} {trace.left_out > 0 && t(`${trace.left_out} later spans are omitted.`, `${trace.left_out} spätere Spans fehlen.`)}
        </p>
      )}
      {groups.map((group) => (
        <Steps key={group.start} group={group} />
      ))}
    </div>
  );
}

function Steps({ group }: { group: Group }) {
  const { start, end, steps } = group;
  const long = Math.max(end - start, 1);
  const first = steps[0]!.span;
  const failed = steps.filter(({ span }) => span.failed).length;
  return (
    <details class="steps">
      <summary>
        <span class="number">+{start < 1_000_000 ? short(start) : roughly(start / 1_000_000)}</span>
        <b>{shortName(first.name)}</b>
        <small>
          {steps.length === 1 ? t('1 span', '1 Span') : t(`${steps.length} spans`, `${steps.length} Spans`)}, {short(long)}
        </small>
        {failed > 0 && <span class="badge failed">{failed} {t('failed', 'fehlgeschlagen')}</span>}
      </summary>
      <Scrolls label={t(`Spans of ${shortName(first.name)}`, `Spans von ${shortName(first.name)}`)}>
        <table>
          <thead>
            <tr>
              <th>{t('Service', 'Dienst')}</th>
              <th>{t('Span', 'Span')}</th>
              <th>{t('Duration', 'Dauer')}</th>
            </tr>
          </thead>
          <tbody>
            {steps.map(({ span, depth }) => (
              <tr key={span.id} data-failed={span.failed}>
                <td>{span.service}</td>
                <td class="step" title={span.name} style={{ paddingLeft: `${10 + Math.min(depth, 12) * 12}px` }}>
                  {shortName(span.name)}
                  {span.failed && t(' (failed)', ' (fehlgeschlagen)')}
                </td>
                <td class="span-bar">
                  {short(span.duration_us)}
                  <svg viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true">
                    <rect x={((span.start_us - start) / long) * 100} width={Math.max((span.duration_us / long) * 100, 0.4)} height="1" />
                  </svg>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </Scrolls>
    </details>
  );
}
