/** Tries changed rules on a recorded day, and shows what would have been different. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Schemas } from '../../../shared/src/gateway/api';
import { distance, duration, money } from '../../../shared/src/locale/format';
import type { LiveCity } from '../live/feed';
import { Scrolls } from '../parts/scrolls';
import { openSocket } from '../parts/data/socket';
import { decimal, t } from '../locale/language';
import type { Changes } from './words';

type Figures = Schemas['FiguresView'];
type Message = { type: 'progress'; text: string } | { type: 'result'; before: Figures; after: Figures } | { type: 'error'; detail: string };

interface Props {
  city: LiveCity;
  changes: Changes;
  currency: string;
  canTry: boolean;
}

export function DryRun({ city, changes, currency, canTry }: Props) {
  const socketRef = useRef<WebSocket>(undefined);
  const [progress, setProgress] = useState<string>();
  const [result, setResult] = useState<{ before: Figures; after: Figures; for: string }>();
  const [problem, setProblem] = useState<string>();
  const text = [...changes].map((pair) => pair.join('=')).join(',');
  // Leaving the page also ends the simulation.
  useEffect(() => () => socketRef.current?.close(), []);
  const start = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const wanted = new URLSearchParams({ city: city.city.id, changes: text });
    for (const [name, value] of form) if (value !== '') wanted.set(name, String(value));
    const opened = openSocket(`/v1/operator/dry-run?${wanted}`);
    socketRef.current = opened;
    setProgress(t('Starting the simulation', 'Die Simulation beginnt'));
    setProblem(undefined);
    setResult(undefined);
    opened.addEventListener('message', (received: MessageEvent<string>) => {
      const message = JSON.parse(received.data) as Message;
      if (message.type === 'progress') return setProgress(message.text);
      if (message.type === 'result') setResult({ before: message.before, after: message.after, for: text });
      else setProblem(message.detail);
      setProgress(undefined);
      opened.close();
    });
    opened.addEventListener('close', () => setProgress(undefined));
    opened.addEventListener('error', () => setProblem(t('The gateway is not responding. Check the connection and try again.', 'Das Gateway antwortet nicht. Prüfen Sie die Verbindung und versuchen Sie es noch einmal.')));
  };
  const today = new Intl.DateTimeFormat('sv-SE', { timeZone: city.city.time_zone, dateStyle: 'short' }).format(new Date(city.now()));
  return (
    <section class="card part dry-run" aria-label={t('Try different settings', 'Andere Werte ausprobieren')}>
      <div>
        <h2>{t('Try different settings', 'Andere Werte ausprobieren')}</h2>
        <p class="hint">
          {canTry
            ? t('Change the values below to simulate their effect on a recorded day. The simulation covers matching, swaps, repositioning, surge and the fare of the first vehicle type. Nothing changes until you apply them.', 'Ändern Sie unten Werte. Eine Simulation zeigt ihre Wirkung an einem aufgezeichneten Tag. Sie umfasst Vermittlung, Tausch, Verteilung freier Wagen, Zuschläge und den Fahrpreis der ersten Fahrzeugart. Es ändert sich nichts, bis Sie die Werte übernehmen.')
            : t('Change the values below. Nothing changes until you apply them. This city has no recorded days to simulate.', 'Ändern Sie unten Werte. In der Stadt ändert sich nichts, bis Sie sie übernehmen. Eine Simulation bräuchte aufgezeichnete Tage, die diese Stadt nicht hat.')}
        </p>
        {canTry && (
          <form onSubmit={start}>
            <label>
              {t('Recorded day', 'Aufgezeichneter Tag')}
              <input name="day" type="date" required defaultValue={today} />
            </label>
            <label>
              {t('From', 'Von')}
              <select name="from_hour" defaultValue="17">
                <option value="">{t('04:00, the whole day', '04:00, der ganze Tag')}</option>
                {Array.from({ length: 24 }, (_, hour) => (
                  <option key={hour} value={hour} selected={hour === 17}>
                    {String(hour).padStart(2, '0')}:00
                  </option>
                ))}
              </select>
            </label>
            <label>
              {t('Hours', 'Stunden')}
              <input name="hours" type="number" min="1" max="24" defaultValue="2" />
            </label>
            <label>
              {t('Drivers', 'Fahrer')}
              <select name="drivers_percent">
                {[100, 80, 60, 40, 25].map((share) => (
                  <option key={share} value={share}>
                    {share} %
                  </option>
                ))}
              </select>
            </label>
            {progress === undefined ? (
              <button class="main" disabled={changes.size === 0}>
                {t('Simulate', 'Simulieren')}
              </button>
            ) : (
              <button type="button" onClick={() => socketRef.current?.close()}>
                {t('Stop', 'Anhalten')}
              </button>
            )}
          </form>
        )}
        <p role="status" class="progress">
          {progress}
        </p>
        {problem && <p role="alert">{problem}</p>}
      </div>
      {result && <Result {...result} currency={currency} isOld={result.for !== text} />}
    </section>
  );
}

function Result({ before, after, currency, isOld }: { before: Figures; after: Figures; currency: string; isOld: boolean }) {
  const share = (value: number) => `${decimal(value * 100)} %`;
  const time = (seconds: number) => `${duration(seconds * 1000)} min`;
  const amount = (value: number) => money({ amount_minor: Math.round(value), currency });
  /** Whether more is better; 0 if it depends. */
  const rows: [name: string, of: (figures: Figures) => number, show: (value: number) => string, better: 1 | -1 | 0][] = [
    [t('Riders served', 'Bediente Fahrgäste'), (it) => it.served_share, share, 1],
    [t('Average wait', 'Mittlere Wartezeit'), (it) => it.wait_mean_s, time, -1],
    [t('Wait, 95th percentile', 'Wartezeit, 95. Perzentil'), (it) => it.wait_p95_s, time, -1],
    [t('Picked up within 5 minutes', 'Innerhalb von 5 Minuten abgeholt'), (it) => it.within_5_min_share, share, 1],
    [t('Empty distance per ride', 'Leerfahrt je Fahrt'), (it) => it.empty_m_a_ride, distance, -1],
    [t('Riders pay', 'Fahrgäste zahlen'), (it) => it.fares_minor, amount, 0],
    [t('Drivers earn', 'Fahrer verdienen'), (it) => it.driver_pay_minor, amount, 0],
  ];
  return (
    <Scrolls label={t('Simulation result', 'Ergebnis der Simulation')}>
      {isOld && <p class="hint">{t('This result is for earlier values.', 'Das galt für andere Änderungen.')}</p>}
      <table class="result">
        <caption class="unseen">{t('Simulation result', 'Ergebnis der Simulation')}</caption>
        <thead>
          <tr>
            <th>{t(`${before.requests} requests`, `${before.requests} Anfragen`)}</th>
            <th class="number">{t('Now', 'Jetzt')}</th>
            <th class="number">{t('Changed', 'Geändert')}</th>
            <th class="number">{t('Difference', 'Unterschied')}</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(([name, of, show, better]) => {
            const [old, changed] = [of(before), of(after)];
            const percent = old === 0 ? 0 : ((changed - old) / old) * 100;
            const isSame = Math.abs(percent) < 0.05;
            return (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td class="number">{show(old)}</td>
                <td class="number">{show(changed)}</td>
                <td class="number" data-good={isSame || better === 0 ? undefined : percent * better > 0}>
                  {isSame ? t('same', 'gleich') : `${percent > 0 ? '+' : '−'}${decimal(Math.abs(percent))} %`}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </Scrolls>
  );
}
