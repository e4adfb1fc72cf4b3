/** The filters and columns that the lists of open and of ended trips share. */
import type { ComponentChildren } from 'preact';
import { query, setQuery } from '../../../../shared/src/page/address';
import { stateName, type TripState } from '../../../../shared/src/trip/trip-states';
import type { City, LiveCity } from '../../live/feed';
import { addressWith } from '../../parts/layout';
import { DriverName } from '../../parts/name';
import { t } from '../../locale/language';
import { TripRider, tripWay, TripWay, type TitledTrip } from '../title';

/** The gateway refuses a longer text. */
const TEXT_MAX = 100;

export interface ListProps {
  city: LiveCity;
  text: string;
  setText: (text: string) => void;
}

export function SearchField({ text, setText }: Omit<ListProps, 'city'>) {
  return (
    <input
      type="search"
      value={text}
      onInput={(event) => setText(event.currentTarget.value)}
      maxLength={TEXT_MAX}
      autocomplete="off"
      spellcheck={false}
      aria-label={t('Find a trip', 'Fahrt suchen')}
      placeholder={t('Name, place or plate', 'Name, Ort oder Kennzeichen')}
    />
  );
}

/** The state in the address, if it is one of these. */
export const chosenState = (states: readonly TripState[]) => states.find((one) => one === query.value.get('state'));

export function StateField({ states, view }: { states: readonly TripState[]; view: 'ended' | undefined }) {
  return (
    <select aria-label={t('Status', 'Status')} value={chosenState(states) ?? ''} onChange={(event) => setQuery({ state: event.currentTarget.value, show: view })}>
      <option value="">{t('All statuses', 'Jeder Status')}</option>
      {states.map((one) => (
        <option key={one} value={one}>
          {stateName(one)}
        </option>
      ))}
    </select>
  );
}

export const hasSeveralProducts = (trips: readonly { product: string }[]) => trips.some((trip) => trip.product !== trips[0]?.product);

export const isChosen = (id: string) => query.value.get('trip') === id || undefined;

export function TripHeadings({ hasProduct }: { hasProduct: boolean }) {
  return (
    <>
      <th>{t('Rider', 'Fahrgast')}</th>
      <th>{t('Route', 'Strecke')}</th>
      <th class="spare">{t('Driver', 'Fahrer')}</th>
      {hasProduct && <th class="spare">{t('Vehicle type', 'Fahrzeugart')}</th>}
    </>
  );
}

interface CellsProps {
  city: City;
  trip: TitledTrip & { id: string; driver: string | null };
  /** False if the list has no column for it. */
  product: string | false;
  /** Stands in place of a driver. */
  children?: ComponentChildren;
}

export function TripCells({ city, trip, product, children }: CellsProps) {
  return (
    <>
      <td class="trip-rider">
        <a class="opens" href={addressWith('trip', trip.id)} aria-current={isChosen(trip.id)} title={tripWay(city, trip)}>
          <TripRider trip={trip} />
        </a>
      </td>
      <td class="trip-way">
        <TripWay city={city} trip={trip} />
      </td>
      <td class="trip-driver spare">{trip.driver ? <DriverName id={trip.driver} /> : children}</td>
      {product && <td class="trip-product spare">{product}</td>}
    </>
  );
}
