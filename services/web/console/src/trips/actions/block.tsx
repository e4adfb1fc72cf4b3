/** Whether the rider and the driver of a trip are kept apart, and the button that changes it. */
import { useState } from 'preact/hooks';
import { get, put, remove } from '../../../../shared/src/gateway/api';
import { may } from '../../people/fleets/me';
import { Ask } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { t } from '../../locale/language';

const PATH = '/v1/operator/trips/{id}/block';

const BLOCK = {
  title: t('Block this pairing', 'Fahrer für diesen Fahrgast sperren'),
  effect: t('This driver will not be matched with this rider or caller again. Accepted trips are not affected. Neither is notified.', 'Dieser Fahrer bekommt keine Fahrt dieses Fahrgasts oder Anrufers mehr. Angenommene Fahrten bleiben. Keiner von beiden erfährt es.'),
};
const UNBLOCK = {
  title: t('Unblock this pairing', 'Sperre aufheben'),
  effect: t('This also removes a block requested by the rider or the driver.', 'Das beendet auch eine Sperre, die der Fahrgast oder der Fahrer gewünscht hat.'),
};

export function Block({ trip: id }: { trip: string }) {
  const { value, reload } = useLoaded(id, (signal) => get(PATH, { id, signal }));
  const [asked, setAsked] = useState<typeof BLOCK>();
  if (!value) return null;
  const possible = value.is_blocked ? UNBLOCK : BLOCK;
  const submit = async () => {
    await (asked === BLOCK ? put(PATH, undefined, { id }) : remove(PATH, { id })).finally(reload);
    return undefined;
  };
  return (
    <div class="actions block">
      <span role="status">{value.is_blocked && t('This rider and driver will not be matched again.', 'Dieser Fahrer ist für diesen Fahrgast gesperrt.')}</span>
      {may('trips:write') && <button onClick={() => setAsked(possible)}>{possible.title}…</button>}
      {asked && (
        <Ask title={asked.title} action={asked.title} submit={submit} close={() => setAsked(undefined)}>
          <p>{asked.effect}</p>
        </Ask>
      )}
    </div>
  );
}
