/** Whether everything works, in an owner's words. The services and the events that failed are folded away, for engineers. */
import { get } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { City } from '../live/feed';
import { Part, Waiting } from '../parts/layout';
import { usePolled } from '../parts/data/load';
import { Row } from '../parts/row';

const RELOAD_MS = 5_000;
/** Dead letters are read less often, because they need more work. */
const LETTERS_MS = 30_000;

const loadStatus = (signal: AbortSignal) => get('/v1/operator/status', { signal });
const loadLetters = (signal: AbortSignal) => get('/v1/operator/dead-letters', { signal });

type Status = Awaited<ReturnType<typeof loadStatus>>;
type Letter = Awaited<ReturnType<typeof loadLetters>>['letters'][number];

/** What people notice while a service does not answer. */
const EFFECTS: Record<string, string> = {
  trip: t('Rides cannot be ordered or changed.', 'Fahrten können nicht bestellt oder geändert werden.'),
  pricing: t('Riders get no prices.', 'Fahrgäste bekommen keine Preise.'),
  location: t('Vehicle locations are unknown.', 'Die Standorte der Wagen sind nicht bekannt.'),
  dispatch: t('Drivers get no offers.', 'Fahrer bekommen keine Angebote.'),
  payment: t('Payments are delayed.', 'Zahlungen verzögern sich.'),
  identity: t('Nobody can sign in.', 'Niemand kann sich anmelden.'),
  notification: t('Messages and alerts are delayed.', 'Nachrichten und Alarme verzögern sich.'),
};

function troublesOf(status: Status, city: City, letters: readonly Letter[]): string[] {
  const down = new Set(status.peers.filter((peer) => !peer.serving).map((peer) => peer.name));
  if (status.cities.find((one) => one.city === city.id)?.problem) down.add('dispatch');
  const effects = Array.from(down, (name) => EFFECTS[name] ?? t('A service is not responding.', 'Ein Dienst antwortet nicht.'));
  return letters.length > 0 ? [...effects, t('Some changes could not be processed, and need an engineer.', 'Einige Änderungen konnten nicht verarbeitet werden und brauchen die Technik.')] : effects;
}

export function Health({ city }: { city: City }) {
  const { value: status, problem, reload } = usePolled('', loadStatus, RELOAD_MS);
  const failed = usePolled('', loadLetters, LETTERS_MS);
  const letters = failed.value?.letters ?? [];
  const troubles = status ? troublesOf(status, city, letters) : [];
  return (
    <Part title={t('System status', 'Systemstatus')}>
      {(!status || problem) && <Waiting problem={problem} reload={reload} />}
      {status && (
        <>
          <ul class="health">
            {troubles.length === 0 && !problem && (
              <li class="mark" data-kind="good">
                {t('All systems operational.', 'Alles funktioniert.')}
              </li>
            )}
            {troubles.map((trouble) => (
              <li key={trouble} class="mark" data-kind="bad">
                {trouble}
              </li>
            ))}
          </ul>
          <dl class="facts">
            <Row name={t('Connected drivers', 'Verbundene Fahrer')}>{status.driver_sessions}</Row>
            <Row name={t('Connected riders', 'Verbundene Fahrgäste')}>{status.rider_sessions}</Row>
          </dl>
          <details class="ids engineers">
            <summary>{t('Details for engineers', 'Details für die Technik')}</summary>
            <Services status={status} city={city} />
            <h3>{t('Dead letters', 'Ereignisse, die nicht verarbeitet werden konnten')}</h3>
            {failed.problem && <Waiting problem={failed.problem} reload={failed.reload} />}
            {failed.value && <Letters letters={letters} zone={city.time_zone} />}
          </details>
        </>
      )}
    </Part>
  );
}

function Services({ status, city }: { status: Status; city: City }) {
  const dispatch = status.cities.find((one) => one.city === city.id);
  const trouble = (problem: string | null | undefined) => (/deadline/i.test(problem ?? '') ? t('slow', 'antwortet zu spät') : t('not responding', 'antwortet nicht'));
  return (
    <dl class="facts">
      {status.peers.map((peer) => (
        <Row key={peer.name} name={peer.name}>
          <span class="mark" data-kind={peer.serving ? 'good' : 'bad'}>
            {peer.serving ? t('healthy', 'antwortet') : trouble(peer.problem)}
          </span>
          {peer.problem && <small>{peer.problem}</small>}
        </Row>
      ))}
      {dispatch && !dispatch.problem && (
        <>
          <Row name={t('Matching policy', 'Vermittlungsverfahren')}>{dispatch.policy}</Row>
          <Row name={t('Open requests', 'Offene Anfragen')}>{dispatch.open_requests.length}</Row>
        </>
      )}
      {dispatch?.last_window_ms != null && <Row name={t('Last assignment took', 'Letzte Zuteilung dauerte')}>{dispatch.last_window_ms} ms</Row>}
      {status.pings_dropped > 0 && <Row name={t('Dropped locations', 'Verlorene Positionen')}>{status.pings_dropped}</Row>}
    </dl>
  );
}

function Letters({ letters, zone }: { letters: readonly Letter[]; zone: string }) {
  if (letters.length === 0) return <p class="hint">{t('None.', 'Keine.')}</p>;
  return (
    <>
      <ul class="things">
        {letters.map((letter) => (
          <li key={letter.letter}>
            <b>
              {letter.kind.split('.').at(-1)} → {letter.consumer}
            </b>
            {letter.at && clockTime(letter.at, zone, 'date')}
            {letter.subject.startsWith('trips/') && <a href={`/console/${letter.subject}`}>{t('View trip', 'Fahrt öffnen')}</a>}
            <small>{letter.reason}</small>
            <small class="id">{letter.letter}</small>
          </li>
        ))}
      </ul>
      <p class="hint">{t('After fixing the cause, run: hexcab events dlq replay --all', 'Wenn die Ursache behoben ist, starten Sie: hexcab events dlq replay --all')}</p>
    </>
  );
}
