/** Moves a driver to a partner fleet, or back to the house. */
import { get, put } from '../../../../shared/src/gateway/api';
import { Ask, textOf } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';

interface Props {
  driver: { id: string; fleet: string | null };
  name: string;
  changed: () => void;
  close: () => void;
}

export function MoveDriver({ driver, name, changed, close }: Props) {
  const fleets = useLoaded('', (stop) => get('/v1/operator/fleets', { signal: stop }));
  const submit = async (fields: FormData) => {
    const fleet = textOf(fields, 'fleet') || null;
    await put('/v1/operator/drivers/{id}/fleet', { fleet }, { id: driver.id });
    changed();
    const partner = fleets.value?.fleets.find((one) => one.id === fleet)?.name;
    return partner ? t(`${name} drives for ${partner}.`, `${name} fährt für ${partner}.`) : t(`${name} drives for the host fleet.`, `${name} fährt für die eigene Flotte.`);
  };
  return (
    <Ask title={t(`Fleet of ${name}`, `Flotte von ${name}`)} action={t('Move', 'Verschieben')} submit={submit} close={close} isReady={!!fleets.value}>
      <p>{t('The driver’s past rides stay with their previous fleet.', 'Bisherige Fahrten des Fahrers bleiben bei der Flotte, die er damals hatte.')}</p>
      {fleets.problem && <p role="alert">{problemText(fleets.problem)}</p>}
      <label>
        {t('Fleet', 'Flotte')}
        <select name="fleet" key={String(!!fleets.value)} defaultValue={driver.fleet ?? ''}>
          <option value="">{t('Host fleet', 'Die eigene Flotte')}</option>
          {fleets.value?.fleets.map((fleet) => (
            <option key={fleet.id} value={fleet.id} selected={fleet.id === driver.fleet}>
              {fleet.name}
            </option>
          ))}
        </select>
      </label>
    </Ask>
  );
}
