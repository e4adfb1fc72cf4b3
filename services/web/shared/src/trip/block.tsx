/** A switch with which a rider or a driver refuses to meet the other one of a trip again. The other one is not told. */
import { useEffect, useState } from 'preact/hooks';
import { get, put, remove } from '../gateway/api';
import { problemText } from '../locale/problems';
import { texts } from '../locale/texts';

const t = texts(
  {
    rider: 'Block this driver',
    driver: 'Block this rider',
    blocked: 'You will not be matched again. They are not notified.',
  },
  {
    rider: 'Diesen Fahrer nicht mehr',
    driver: 'Diesen Fahrgast nicht mehr',
    blocked: 'Sie begegnen sich nicht wieder. Die andere Person erfährt nichts davon.',
  },
);

export function Block({ trip, me }: { trip: string; me: 'rider' | 'driver' }) {
  const [isBlocked, setBlocked] = useState<boolean>();
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    get('/v1/trips/{id}/block', { id: trip }).then(
      (block) => setBlocked((chosen) => chosen ?? block.is_blocked),
      () => undefined,
    );
  }, [trip]);
  const change = async (isWanted: boolean) => {
    setBlocked(isWanted);
    setBusy(true);
    setProblem(undefined);
    try {
      await (isWanted ? put('/v1/trips/{id}/block', undefined, { id: trip }) : remove('/v1/trips/{id}/block', { id: trip }));
    } catch (error) {
      setBlocked(!isWanted);
      setProblem(problemText(error));
    }
    setBusy(false);
  };
  return (
    <div>
      <label class="check">
        <input type="checkbox" checked={!!isBlocked} disabled={isBusy} onChange={(event) => void change(event.currentTarget.checked)} />
        {t()[me]}
      </label>
      <p class="hint" role="status">
        {isBlocked && !isBusy && t().blocked}
      </p>
      {problem && <p role="alert">{problem}</p>}
    </div>
  );
}
