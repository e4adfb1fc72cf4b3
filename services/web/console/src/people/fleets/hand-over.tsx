/** Offers a trip to another fleet. */
import { get, post } from '../../../../shared/src/gateway/api';
import { Ask, textOf } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { percent } from './commission';
import { ownFleet } from './me';

interface Props {
  trip: string;
  changed: () => void;
  close: () => void;
}

export function HandOver({ trip, changed, close }: Props) {
  const fleets = useLoaded('', (stop) => get('/v1/operator/fleets', { signal: stop }));
  const own = ownFleet();
  const others = (fleets.value?.fleets ?? []).filter((fleet) => fleet.id !== own);
  const submit = async (fields: FormData) => {
    const body = { to: textOf(fields, 'to'), commission_bp: percent(fields, 'commission') };
    const made = await post('/v1/operator/trips/{id}/handover', body, { id: trip }).finally(changed);
    const name = others.find((fleet) => fleet.id === made.to)?.name ?? t('Host fleet', 'Die eigene Flotte');
    return made.state === 'ACCEPTED' ? t(`${name} has accepted the ride.`, `${name} hat die Fahrt angenommen.`) : t('Ride offered. The search in your own fleet continues until another fleet accepts.', 'Die Fahrt ist angeboten. Die Suche unter Ihren eigenen Wagen geht weiter, bis eine Flotte annimmt.');
  };
  return (
    <Ask title={t('Offer the ride to another fleet', 'Fahrt einer anderen Flotte anbieten')} action={t('Offer', 'Anbieten')} submit={submit} close={close} isReady={!!fleets.value}>
      {fleets.problem && <p role="alert">{problemText(fleets.problem)}</p>}
      <label>
        {t('To', 'An')}
        <select name="to">
          <option value="all">{t('All fleets: the first one that accepts gets it', 'Alle Flotten: Die erste, die annimmt, bekommt sie')}</option>
          {own !== 'house' && <option value="house">{t('Host fleet', 'Die eigene Flotte')}</option>}
          {others.map((fleet) => (
            <option key={fleet.id} value={fleet.id}>
              {fleet.name}
            </option>
          ))}
        </select>
      </label>
      <label>
        {t('Your commission', 'Ihre Provision')}
        <span class="amount">
          <input name="commission" inputMode="decimal" defaultValue="10" />%
        </span>
        <small class="hint">{t('The share of the fare that the accepting fleet owes you.', 'Der Teil des Preises, den Ihnen die annehmende Flotte schuldet.')}</small>
      </label>
    </Ask>
  );
}
