/** Shows that a trip is offered to another fleet now. */
import { get, remove, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { ownFleet } from '../people/fleets/me';
import { usePolled } from '../parts/data/load';
import { say } from '../parts/notice';
import { inPercent, t } from '../locale/language';
import { problemText } from '../locale/problems';

/** Another fleet can accept at any moment. */
const RELOAD_MS = 5_000;
/** A trip with a driver is offered to nobody. */
const WITHOUT_DRIVER = new Set(['SCHEDULED', 'REQUESTED', 'OFFERED']);

interface Props {
  trip: Schemas['OperatorTripView'];
  zone: string;
  /** Changes when the page has loaded the trip again. */
  loads: number;
}

export function OfferedToFleet({ trip, zone, loads }: Props) {
  const isPossible = WITHOUT_DRIVER.has(trip.state);
  const load = (signal: AbortSignal) => get('/v1/operator/handovers', { query: { trip: trip.id, open: 'true' }, signal });
  const { value, reload } = usePolled(isPossible ? `${trip.id} ${loads}` : undefined, load, RELOAD_MS);
  const offer = isPossible ? value?.handovers[0] : undefined;
  if (!offer) return null;
  const withdraw = async () => {
    try {
      await remove('/v1/operator/handovers/{id}', { id: offer.id });
      say(t('The offer is withdrawn.', 'Das Angebot ist zurückgezogen.'));
    } catch (error) {
      say(problemText(error));
    }
    reload();
  };
  const since = offer.created_at ? clockTime(offer.created_at, zone) : '–';
  const commission = inPercent(offer.commission_bp);
  const offered =
    offer.to === 'all'
      ? t(`Offered to all fleets since ${since}, with a commission of ${commission}.`, `Seit ${since} allen Flotten angeboten, mit ${commission} Provision.`)
      : offer.to === 'house'
        ? t(`Offered to the host fleet since ${since}, with a commission of ${commission}.`, `Seit ${since} der Zentrale angeboten, mit ${commission} Provision.`)
        : t(`Offered to the fleet ${offer.to} since ${since}, with a commission of ${commission}.`, `Seit ${since} der Flotte ${offer.to} angeboten, mit ${commission} Provision.`);
  return (
    <p class="note" role="status">
      {offered} {t('The search in your own fleet continues until another fleet accepts.', 'Die Suche unter Ihren eigenen Wagen geht weiter, bis eine Flotte annimmt.')}{' '}
      {(offer.from === ownFleet() || ownFleet() === 'house') && <button onClick={() => void withdraw()}>{t('Withdraw', 'Zurückziehen')}</button>}
    </p>
  );
}
