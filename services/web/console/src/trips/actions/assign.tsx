/** Chooses the driver of a trip by hand: one of the free drivers near the pickup, or any other by name, plate or phone number. */
import { useState } from 'preact/hooks';
import { get, post } from '../../../../shared/src/gateway/api';
import { distance, roughly } from '../../../../shared/src/locale/format';
import type { LiveCity } from '../../live/feed';
import { status } from '../../live/vehicles';
import { Ask, Reason, textOf } from '../../parts/ask';
import { Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { useAccountSearch } from '../../search/accounts';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { fits } from '../list/filter';

interface Candidate {
  id: string;
  name: string;
  plate: string | null | undefined;
  /** How far away they are, or why that is not known. */
  note: string;
  canDrive: boolean;
}

interface Props {
  trip: string;
  /** Who has the trip. */
  driver: string | null;
  city: LiveCity;
  changed: () => void;
  close: () => void;
}

const UNNAMED = t('Driver', 'Fahrer');

/** What the live map knows about a driver who is not among the free ones near the pickup. */
function situationOf(city: LiveCity, id: string): Pick<Candidate, 'note' | 'canDrive'> {
  const number = city.vehicles.numbers.get(id);
  switch (number === undefined ? status.offline : city.vehicles.statusOf(number)) {
    case status.free:
      return { note: t('Available', 'Frei'), canDrive: true };
    case status.offered:
      return { note: t('Offer pending', 'Angebot offen'), canDrive: false };
    case status.toRider:
    case status.withRider:
      return { note: t('On another trip', 'Hat eine andere Fahrt'), canDrive: false };
    default:
      // A driver without the app is never online, and gets the offer as a text message.
      return { note: t('Offline', 'Offline'), canDrive: true };
  }
}

export function Assign({ trip, driver, city, changed, close }: Props) {
  const [text, setText] = useState('');
  const [picked, setPicked] = useState<string>();
  const near = useLoaded(trip, async (stop) => (await get('/v1/operator/trips/{id}/drivers', { id: trip, signal: stop })).drivers);
  const found = useAccountSearch(text, city.city.id);
  const isSearching = text.trim() !== '';
  const matches = isSearching && !found.isBusy ? (found.value?.drivers ?? []) : [];
  const free = (near.value ?? []).map((one): Candidate => ({
    id: one.driver,
    name: one.profile?.first_name ?? UNNAMED,
    plate: one.profile?.vehicle?.plate,
    note: one.excluded ? t('Declined or lost this trip', 'Hat abgelehnt oder die Fahrt verloren') : `${roughly(one.eta_s)} · ${distance(one.distance_m)}`,
    canDrive: !one.excluded,
  }));
  const others = matches
    .filter(({ id }) => !free.some((one) => one.id === id))
    .map(({ id, name, plate, state }): Candidate => {
      const obstacle = id === driver ? t('Current driver', 'Hat diese Fahrt') : state === 'APPROVED' ? undefined : t('Not eligible', 'Darf nicht fahren');
      const { note, canDrive } = obstacle ? { note: obstacle, canDrive: false } : situationOf(city, id);
      return { id, name: name ?? UNNAMED, plate, note, canDrive };
    });
  const listed = [...free.filter((one) => fits(text, `${one.name} ${one.plate ?? ''}`) || matches.some(({ id }) => id === one.id)), ...others];
  const able = listed.filter((one) => one.canDrive);
  const chosen = able.find((one) => one.id === picked) ?? able[0];
  const submit = async (fields: FormData) => {
    const { id, name } = chosen!;
    await post('/v1/operator/trips/{id}/assign', { driver: id, note: textOf(fields, 'note') }, { id: trip }).finally(changed);
    return t(`${name} has the offer. If they do not accept it, the search continues.`, `${name} hat das Angebot. Wird es nicht angenommen, geht die Suche weiter.`);
  };
  const action = chosen ? t(`Offer to ${chosen.name}`, `${chosen.name} anbieten`) : t('Offer the trip', 'Fahrt anbieten');
  return (
    <Ask title={t('Choose the driver', 'Fahrer auswählen')} action={action} submit={submit} close={close} isReady={!!chosen}>
      <input
        type="search"
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key !== 'Enter') return;
          event.preventDefault();
          event.currentTarget.form?.querySelector<HTMLElement>('[name="note"]')?.focus();
        }}
        maxLength={100}
        autocomplete="off"
        aria-label={t('Find a driver', 'Fahrer suchen')}
        placeholder={t('Name, plate or phone number', 'Name, Kennzeichen oder Telefonnummer')}
      />
      <fieldset class="drivers-near">
        <legend>{isSearching ? t('Matching drivers', 'Passende Fahrer') : t('Available drivers near the pickup', 'Freie Fahrer nahe am Abholort')}</legend>
        {listed.map((one) => (
          <label key={one.id} class="choice">
            <input type="radio" name="driver" disabled={!one.canDrive} checked={one.id === chosen?.id} onChange={() => setPicked(one.id)} />
            <b translate={false}>{one.name}</b>
            <span class="hint" translate={false}>
              {one.plate}
            </span>
            <span class={one.canDrive ? 'number' : 'number hint'}>{one.note}</span>
          </label>
        ))}
        {isSearching && found.problem && <p role="alert">{problemText(found.problem)}</p>}
        {listed.length === 0 &&
          ((isSearching ? found.isBusy : !near.value) ? (
            <Waiting problem={isSearching ? undefined : near.problem} reload={near.reload} />
          ) : (
            <p class="empty">{isSearching ? t('No driver matches this name, plate or number.', 'Kein Fahrer hat diesen Namen, dieses Kennzeichen oder diese Nummer.') : t('No driver is available near the pickup. The search continues automatically.', 'Kein freier Fahrer ist nahe am Abholort. Die Suche geht automatisch weiter.')}</p>
          ))}
      </fieldset>
      <Reason name="note" />
    </Ask>
  );
}
