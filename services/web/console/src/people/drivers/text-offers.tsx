/** Whether a driver without the app gets offers as text messages. */
import { useState } from 'preact/hooks';
import { get, put } from '../../../../shared/src/gateway/api';
import { may } from '../fleets/me';
import { useLoaded } from '../../parts/data/load';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';

export function TextOffers({ id }: { id: string }) {
  const { value, reload } = useLoaded(id, (stop) => get('/v1/operator/drivers/{id}/text-offers', { id, signal: stop }));
  const [problem, setProblem] = useState<string>();
  const change = (enabled: boolean) => {
    setProblem(undefined);
    put('/v1/operator/drivers/{id}/text-offers', { enabled }, { id })
      .catch((error: Error) => setProblem(problemText(error)))
      .finally(reload);
  };
  if (!value) return null;
  return (
    <>
      <label class="choice">
        <input type="checkbox" disabled={!may('drivers:write')} checked={value.enabled} onChange={(event) => change(event.currentTarget.checked)} /> {t('Send offers by SMS (driver without the app)', 'Angebote als SMS senden: Er fährt ohne die App')}
      </label>
      {problem && <p role="alert">{problem}</p>}
    </>
  );
}
