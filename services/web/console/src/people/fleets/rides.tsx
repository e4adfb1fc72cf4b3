/** The rides that fleets offer each other: accept, decline or withdraw one, and a statement of those that were handed over. */
import { useState } from 'preact/hooks';
import { download, get, post, remove, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import type { LiveCity } from '../../live/feed';
import { Ask, textOf } from '../../parts/ask';
import { Nothing, Part, Waiting } from '../../parts/layout';
import { usePolled } from '../../parts/data/load';
import { chosenOrAddress, LOADING, OPEN_ORDER } from '../../parts/data/names';
import { say } from '../../parts/notice';
import { inPercent, t, words, wordsWithin } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { ownFleet } from './me';

type Handover = Schemas['HandoverView'];

/** An offered ride waits for a driver, so new ones must appear soon. */
const RELOAD_MS = 5_000;

/** With `only`, the rides from and to that fleet. */
export function HandedRides({ city, fleets, only }: { city: LiveCity; fleets: readonly Schemas['FleetView'][]; only?: string }) {
  const list = usePolled('', (stop) => get('/v1/operator/handovers', { signal: stop }), RELOAD_MS);
  const [isAsking, setAsking] = useState(false);
  const { reload } = list;
  const all = list.value?.handovers.filter((one) => !only || one.from === only || one.to === only) ?? [];
  return (
    <Part title={t('Rides between fleets', 'Fahrten zwischen Flotten')} aside={<button onClick={() => setAsking(true)}>{t('Statement…', 'Abrechnung…')}</button>}>
      {!list.value ? (
        <Waiting problem={list.problem} reload={reload} />
      ) : all.length === 0 ? (
        <Nothing title={t('No rides offered yet', 'Noch keine Fahrt wurde angeboten')}>
          <p>{t('If you have no car for a ride, offer it to another fleet from the trip’s page.', 'Wenn Sie für eine Fahrt keinen Wagen haben, bieten Sie sie auf der Seite der Fahrt einer anderen Flotte an.')}</p>
        </Nothing>
      ) : (
        <ul class="handed">
          {all.map((one) => (
            <Offer key={one.id} one={one} city={city} fleets={fleets} changed={reload} />
          ))}
        </ul>
      )}
      {isAsking && <Statement close={() => setAsking(false)} />}
    </Part>
  );
}

interface OfferProps {
  one: Handover;
  city: LiveCity;
  fleets: readonly Schemas['FleetView'][];
  changed: () => void;
}

function Offer({ one, city, fleets, changed }: OfferProps) {
  const { ride } = one;
  const own = ownFleet();
  const isMine = one.from === own;
  const act = (work: () => Promise<unknown>, done: string) => async () => {
    try {
      await work();
      say(done);
    } catch (error) {
      say(problemText(error));
    }
    // The offer may have changed also when the action was refused.
    changed();
  };
  const accept = act(() => post('/v1/operator/handovers/{id}/accept', undefined, { id: one.id }), t('Ride accepted. It is being dispatched to your fleet.', 'Fahrt angenommen. Sie wird an Ihre Wagen vermittelt.'));
  const end = act(() => remove('/v1/operator/handovers/{id}', { id: one.id }), isMine ? t('The offer is withdrawn.', 'Das Angebot ist zurückgezogen.') : t('The offer is declined.', 'Das Angebot ist abgelehnt.'));
  const price = money(ride.charge ?? ride.fare);
  const commission = inPercent(one.commission_bp);
  const zone = city.city.time_zone;
  const pickupAt = ride.pickup_at ?? (one.state === 'OPEN' ? undefined : one.created_at);
  const when = pickupAt ? clockTime(pickupAt, zone, 'date') : t('now', 'sofort');
  const stops = ride.stops.map((stop) => chosenOrAddress(city.city, stop, stop.place));
  const way = [chosenOrAddress(city.city, ride.pickup, ride.pickup_place), ...stops, chosenOrAddress(city.city, ride.dropoff, ride.dropoff_place) ?? OPEN_ORDER];
  const fleetName = (id: string) => {
    if (id === 'house') return t('Host fleet', 'Die eigene Flotte');
    return id === 'all' ? t('all fleets', 'alle Flotten') : (fleets.find((fleet) => fleet.id === id)?.name ?? LOADING);
  };
  return (
    <li class="card" data-state={one.state}>
      <p>
        <strong>
          {fleetName(one.from)} → {fleetName(one.to)}
        </strong>{' '}
        <span class="badge">{words(one.state)}</span>
      </p>
      <p>
        {t(`Pickup ${when}`, `Abholung ${when}`)}: {way.join(' → ')}
        {ride.needs.length > 0 && `, ${ride.needs.map(wordsWithin).join(', ')}`}
      </p>
      <p>
        {t(`${price}, commission ${commission}`, `${price}, Provision ${commission}`)}
        {(isMine || one.state === 'ACCEPTED') && (
          <>
            {' · '}
            <a href={`/console/trips/${ride.trip}`}>{t('View trip', 'Fahrt öffnen')}</a>
          </>
        )}
      </p>
      {one.state === 'OPEN' && (
        <p class="actions">
          {!isMine && (one.to === 'all' || one.to === own) && (
            <button class="main" onClick={() => void accept()}>
              {t('Accept', 'Annehmen')}
            </button>
          )}
          {(isMine || one.to === own || own === 'house') && <button onClick={() => void end()}>{isMine || one.to !== own ? t('Withdraw', 'Zurückziehen') : t('Decline', 'Ablehnen')}</button>}
        </p>
      )}
    </li>
  );
}

function Statement({ close }: { close: () => void }) {
  const [today] = useState(() => new Date().toISOString().slice(0, 10));
  const submit = async (fields: FormData) => {
    const query = { from: textOf(fields, 'from'), to: textOf(fields, 'to') };
    await download('GET', '/v1/operator/handovers/statement', 'handed-rides.csv', { query });
    return undefined;
  };
  return (
    <Ask title={t('Statement of transferred rides', 'Abrechnung übergebener Fahrten')} action={t('Download', 'Herunterladen')} submit={submit} close={close}>
      <p>{t('A spreadsheet of each transferred and paid ride, its commission, and the fleet that owes it.', 'Eine Tabelle mit jeder übergebenen und bezahlten Fahrt, ihrer Provision, und welche Flotte sie schuldet.')}</p>
      <label>
        {t('From', 'Von')}
        <input name="from" type="date" required defaultValue={`${today.slice(0, 8)}01`} />
      </label>
      <label>
        {t('Until', 'Bis')}
        <input name="to" type="date" required defaultValue={today} />
        <small class="hint">{t('Days begin at midnight UTC.', 'Tage beginnen um Mitternacht UTC.')}</small>
      </label>
    </Ask>
  );
}
