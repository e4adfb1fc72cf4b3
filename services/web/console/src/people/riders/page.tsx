/** Finds riders by name or phone number, and lists those of the latest trips. The chosen one's details stand beside the list. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { get } from '../../../../shared/src/gateway/api';
import { placeTitle } from '../../../../shared/src/places/chosen-place';
import { clockTime } from '../../../../shared/src/locale/format';
import { may } from '../fleets/me';
import { Icon } from '../../parts/icon';
import { t } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { addressWith, Nothing, Split, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { Named, RiderName } from '../../parts/name';
import { OPEN_ORDER, placeOf, unnamedRider } from '../../parts/data/names';
import { StateChip } from '../../parts/state-chip';
import { useAccountSearch, type FoundAccounts } from '../../search/accounts';
import { book } from '../../search/commands';
import { earlierNumberNote } from '../../search/lines';
import { Marked } from '../../search/marked';
import { isPhone, isSearchable, TEXT_MAX } from '../../search/text';
import type { Typed } from '../../search/typed';
import { riderSearchWish } from '../../search/wish';
import { RiderDetails } from './rider';
import './riders.css';

/** The gateway returns at most so many riders. */
const FOUND_MAX = 20;

export function RidersPage({ city }: { city: LiveCity }) {
  // The text can be a name or a number, so it is not in the address.
  const [text, setText] = useState('');
  const wish = riderSearchWish.value;
  useEffect(() => {
    if (wish === undefined) return;
    setText(wish);
    riderSearchWish.value = undefined;
  }, [wish]);
  const found = useAccountSearch(text, city.city.id);
  const chosen = query.value.get('rider');
  const openFirst = (event: SubmitEvent) => {
    event.preventDefault();
    const first = found.isBusy ? undefined : found.value?.riders[0];
    if (first) setQuery({ rider: first.id });
  };
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Riders', 'Fahrgäste')}</h1>
      </div>
      <Split name={t('Rider', 'Fahrgast')} chosen={chosen} details={chosen && <RiderDetails id={chosen} city={city} />} close={() => setQuery({ rider: undefined })}>
        <form class="rider-search" role="search" onSubmit={openFirst}>
          <Icon name="search" />
          <input
            type="search"
            aria-label={t('Find a rider by name or phone number', 'Fahrgast nach Name oder Telefonnummer suchen')}
            placeholder={t('Name or phone number', 'Name oder Telefonnummer')}
            autocomplete="off"
            spellcheck={false}
            maxLength={TEXT_MAX}
            data-first
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </form>
        {isSearchable(text) ? <FoundRiders found={found} text={text.trim()} chosen={chosen} /> : <LatestRiders city={city} chosen={chosen} />}
      </Split>
    </main>
  );
}

function RiderRow({ id, chosen, name, children }: { id: string; chosen: string | null; name: ComponentChildren; children: ComponentChildren }) {
  return (
    <tr aria-current={id === chosen}>
      <td>
        <a class="opens" translate={false} href={addressWith('rider', id)}>
          {name}
        </a>
      </td>
      {children}
    </tr>
  );
}

function FoundRiders({ found, text, chosen }: { found: Typed<FoundAccounts>; text: string; chosen: string | null }) {
  const riders = found.value?.riders;
  if (!riders || (found.isBusy && riders.length === 0)) return <Waiting problem={found.problem} reload={found.retry} lines={4} />;
  if (riders.length === 0) {
    return (
      <div role="status">
        <Nothing title={t('No rider found', 'Kein Fahrgast gefunden')}>
          <p>{t('Try part of the name, or the last four digits of the phone number. Not every rider has given a name.', 'Versuchen Sie einen Teil des Namens oder die letzten vier Ziffern der Telefonnummer. Nicht jeder Fahrgast hat einen Namen angegeben.')}</p>
          {isPhone(text) && may('trips:write') && <button onClick={() => book({ phone: text })}>{t('Book a ride for this caller', 'Fahrt für diesen Anrufer bestellen')}</button>}
        </Nothing>
      </div>
    );
  }
  return (
    <>
      <div class="scrolls card">
        <table class="trips riders">
          <thead>
            <tr>
              <th>{t('Rider', 'Fahrgast')}</th>
              <th>{t('Phone number', 'Telefonnummer')}</th>
            </tr>
          </thead>
          <tbody>
            {riders.map((rider) => (
              <RiderRow key={rider.id} id={rider.id} chosen={chosen} name={rider.name ?? unnamedRider(rider.phone)}>
                <td>
                  {rider.phone ? <Marked name={rider.phone} text={text} /> : may('trips:write') && t('No phone number', 'Keine Telefonnummer')} {earlierNumberNote(rider) && <span class="badge">{earlierNumberNote(rider)}</span>}
                </td>
              </RiderRow>
            ))}
          </tbody>
        </table>
      </div>
      <p class="hint" role="status">
        {riders.length < FOUND_MAX ? t(`Riders found: ${riders.length}`, `Gefundene Fahrgäste: ${riders.length}`) : t('There may be more results. Type more of the name or number.', 'Es kann weitere Fahrgäste geben. Geben Sie mehr vom Namen oder von der Nummer ein.')}
      </p>
    </>
  );
}

/** Most people who call have just had a trip, or wait for one. */
function LatestRiders({ city: { city }, chosen }: { city: LiveCity; chosen: string | null }) {
  const loaded = useLoaded(city.id, async (signal) => (await get('/v1/operator/trips', { query: { city: city.id }, signal })).trips);
  if (!loaded.value) return <Waiting problem={loaded.problem} reload={loaded.reload} lines={8} />;
  // The newest trips come first.
  const latest = loaded.value.filter((trip, at, all) => !trip.is_street_ride && all.findIndex((other) => other.rider === trip.rider) === at);
  if (latest.length === 0) {
    return (
      <Nothing title={t('No trips yet', 'Noch niemand hatte eine Fahrt')}>
        <p>{t('Riders have an account as soon as they sign in to their app, or an operator books a ride for them.', 'Fahrgäste haben ein Konto, sobald sie sich in ihrer App anmelden oder die Zentrale eine Fahrt für sie bestellt.')}</p>
      </Nothing>
    );
  }
  return (
    <div class="scrolls card">
      <table class="trips riders" aria-label={t('Recent riders', 'Fahrgäste der letzten Fahrten')}>
        <thead>
          <tr>
            <th>{t('Rider', 'Fahrgast')}</th>
            <th>{t('Latest trip', 'Letzte Fahrt')}</th>
            <th class="spare">{t('Booked', 'Bestellt')}</th>
            <th>{t('Status', 'Status')}</th>
          </tr>
        </thead>
        <tbody>
          {latest.map((trip) => (
            <RiderRow key={trip.rider} id={trip.rider} chosen={chosen} name={<RiderName id={trip.rider} known={trip.rider_name} />}>
              <td class="rider-way">
                <Named text={placeTitle(trip.pickup_place) ?? placeOf(city, trip.pickup)} /> → <Named text={placeTitle(trip.dropoff_place) ?? placeOf(city, trip.dropoff) ?? OPEN_ORDER} />
              </td>
              <td class="spare hint">{trip.created_at && clockTime(trip.created_at, city.time_zone, 'day')}</td>
              <td class="aside">
                <StateChip state={trip.state} />
              </td>
            </RiderRow>
          ))}
        </tbody>
      </table>
    </div>
  );
}
