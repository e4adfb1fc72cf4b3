/** Shows on every page what the server needs help with. */
import { get } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { usePolled } from '../parts/data/load';
import { isOfHouse } from '../people/fleets/me';
import './server-problems.css';

/** The server checks itself as often. */
const REFRESH_MS = 60_000;

export function ServerProblems({ zone }: { zone: string }) {
  const key = isOfHouse() ? 'server' : undefined;
  const loaded = usePolled(key, (signal) => get('/v1/operator/server-problems', { signal }), REFRESH_MS);
  const problems = loaded.value?.problems ?? [];
  if (problems.length === 0) return null;
  const subjects = problems.map((problem) => problem.subject).join(', ');
  return (
    <details class="card server-problems">
      <summary>{t(`The server needs attention: ${subjects}`, `Der Server braucht Hilfe: ${subjects}`)}</summary>
      {problems.map(({ subject, message, since }) => (
        <p key={subject} lang="en">
          <b>{subject}</b> <small>{clockTime(since, zone, 'day')}</small>
          <br />
          {message}
        </p>
      ))}
    </details>
  );
}
