/** Whether the city learns every night, what it has changed, and the way back. */
import { useState } from 'preact/hooks';
import { get, post, put, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime } from '../../../../shared/src/locale/format';
import type { City } from '../../live/feed';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { Ask } from '../../parts/ask';
import { usePolled } from '../../parts/data/load';
import { Part, Waiting } from '../../parts/layout';
import { say } from '../../parts/notice';
import { isAdministrator } from '../../people/fleets/me';
import { PolicyOffer } from './offer';
import { findings } from './words';

const RELOAD_MS = 5_000;

interface Props {
  city: City;
  learning: Schemas['LearningView'];
  reload: () => void;
}

export function Learning({ city }: { city: City }) {
  const { value: learning, problem, reload } = usePolled(city.id, (signal) => get('/v1/operator/learning', { query: { city: city.id }, signal }), RELOAD_MS);
  return (
    <div class="stack">
      {learning?.offer && <PolicyOffer city={city.id} offer={learning.offer} reload={reload} />}
      <Part title={t('Learning from rides', 'Lernen aus Fahrten')}>
        {(!learning || problem) && <Waiting problem={problem} reload={reload} />}
        {learning && <Nightly city={city} learning={learning} reload={reload} />}
      </Part>
      {learning && learning.changes.length > 0 && <Changes city={city} learning={learning} reload={reload} />}
    </div>
  );
}

function Nightly({ city, learning, reload }: Props) {
  if (!learning.has_streets) return <p class="hint">{t('Learning needs a street graph. Import a map to get one.', 'Eine Stadt lernt nur mit einem Straßennetz. Importieren Sie dafür eine Karte.')}</p>;
  if (!learning.is_writable) return <p role="alert">{t('Learning is unavailable because the gateway has no write access to the city directory.', 'Die Stadt kann nicht lernen, weil das Gateway ihren Ordner nicht beschreiben kann.')}</p>;
  const isListed = learning.last_run?.at === learning.changes[0]?.run.at;
  const send = (request: Promise<unknown>): void => void request.then(reload, (error: unknown) => say(problemText(error)));
  return (
    <div class="learning">
      <p>
        {learning.is_on
          ? t('Every night, hexcab learns driving times and demand from your rides. It keeps a new model only if it predicts the latest rides better. Existing quotes and bookings keep their price.', 'Jede Nacht lernt die Stadt Fahrzeiten und Nachfrage aus ihren eigenen Fahrten. Sie behält nur, was die neuesten Fahrten besser vorhersagt. Angebote und Vorbestellungen behalten ihren Preis.')
          : t('Nightly learning is off. The current model stays in use.', 'Das nächtliche Lernen ist aus. Was die Stadt gelernt hat, gilt weiter.')}
      </p>
      <div role="status">
        {learning.is_running && <p class="hint">{t('Learning now. This can take a few minutes.', 'Die Stadt lernt gerade. Das kann einige Minuten dauern.')}</p>}
        {!learning.is_running && learning.last_run && !isListed && <Run city={city} run={learning.last_run} />}
      </div>
      {isAdministrator() && (
        <p class="buttons">
          <button class="quiet" onClick={() => send(put('/v1/operator/learning', { city: city.id, is_on: !learning.is_on }))}>
            {learning.is_on ? t('Switch off', 'Ausschalten') : t('Switch on', 'Einschalten')}
          </button>
          <button disabled={learning.is_running} onClick={() => send(post('/v1/operator/learning/runs', { city: city.id }))}>
            {t('Learn now', 'Jetzt lernen')}
          </button>
        </p>
      )}
    </div>
  );
}

function Run({ city, run }: { city: City; run: Schemas['LearningRunView'] }) {
  const at = clockTime(run.at, city.time_zone, 'day');
  return (
    <div class="learning-run">
      <strong>{run.error ? at : t(`${at}, from ${run.trips} trips`, `${at}, aus ${run.trips} Fahrten`)}</strong>
      {findings(run).map((finding) => (
        <span key={finding}>{finding}</span>
      ))}
    </div>
  );
}

function Changes({ city, learning, reload }: Props) {
  const [undoing, setUndoing] = useState<number>();
  const undo = async (number: number): Promise<string> => {
    await post('/v1/operator/learning/undo', { city: city.id, number });
    reload();
    return t('Undone. It takes effect in a few seconds.', 'Zurückgenommen. Es gilt in wenigen Sekunden.');
  };
  return (
    <Part title={t('What has changed', 'Was sich geändert hat')}>
      <ul class="learning-changes">
        {learning.changes.map(({ number, is_undone: isUndone, run }) => (
          <li key={number}>
            <Run city={city} run={run} />
            {isUndone && <span class="hint">{t('Undone', 'Zurückgenommen')}</span>}
            {!isUndone && isAdministrator() && <button onClick={() => setUndoing(number)}>{t('Undo…', 'Zurücknehmen…')}</button>}
          </li>
        ))}
      </ul>
      {undoing !== undefined && (
        <Ask title={t('Undo this change?', 'Diese Änderung zurücknehmen?')} action={t('Undo', 'Zurücknehmen')} submit={() => undo(undoing)} close={() => setUndoing(undefined)}>
          <p>{t('All later changes are also undone. Nightly learning is switched off, or it would learn the same again.', 'Alle späteren Änderungen werden auch zurückgenommen. Das nächtliche Lernen wird ausgeschaltet, weil die nächste Nacht wieder dasselbe lernen würde.')}</p>
        </Ask>
      )}
    </Part>
  );
}
