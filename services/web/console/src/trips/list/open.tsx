/** The trips that are under way, live, with those that need attention first. */
import { useState } from 'preact/hooks';
import { setQuery } from '../../../../shared/src/page/address';
import { money, shortId } from '../../../../shared/src/locale/format';
import { OPEN_STATES } from '../../../../shared/src/trip/trip-states';
import { shownNow } from '../../parts/data/clock';
import { Arrival, Waited } from '../../live/arrival';
import type { City, LiveTrip } from '../../live/feed';
import { Loading, Nothing } from '../../parts/layout';
import { DriverName } from '../../parts/name';
import { driverName } from '../../parts/data/names';
import { StateChip } from '../../parts/state-chip';
import { byTrouble } from '../trouble';
import { t } from '../../locale/language';
import { chosenState, hasSeveralProducts, isChosen, SearchField, StateField, TripCells, TripHeadings, type ListProps } from './columns';
import { useOpenTripsOfPhone } from '../../search/phone-trips';
import { fits } from './filter';
import { useProductName } from '../product';
import { tripTitle } from '../title';

/** The list is drawn again every second, so it shows this many rows at a time. */
const ROWS = 100;

const wordsOf = (city: City, trip: LiveTrip) => `${tripTitle(city, trip)} ${trip.driver ? driverName(trip.driver) : ''} ${shortId(trip.id)}`;

export function OpenTrips({ city, text, setText }: ListProps) {
  void city.version.value;
  const [shown, setShown] = useState(ROWS);
  const productName = useProductName(city.city);
  const state = chosenState(OPEN_STATES);
  const ofPhone = new Set(useOpenTripsOfPhone(text, city.city.id).map(({ id }) => id));
  const rows = byTrouble(city.trips.values(), shownNow(city)).filter(({ trip }) => (!state || trip.state === state) && (!text.trim() || ofPhone.has(trip.id) || fits(text, wordsOf(city.city, trip))));
  const hasProduct = hasSeveralProducts([...city.trips.values()]);
  return (
    <>
      <div class="trip-filters">
        <SearchField text={text} setText={setText} />
        <StateField states={OPEN_STATES} view={undefined} />
        {rows.length > 0 && <span class="hint">{rows.length === 1 ? t('1 trip', '1 Fahrt') : t(`${rows.length} trips`, `${rows.length} Fahrten`)}</span>}
      </div>
      {rows.length > 0 ? (
        <div class="scrolls card">
          <table class="trips trip-list">
            <thead>
              <tr>
                <th>{t('Status', 'Status')}</th>
                <TripHeadings hasProduct={hasProduct} />
                <th>{t('Arrives', 'Ankunft')}</th>
                <th class="number spare">{t('Price', 'Preis')}</th>
              </tr>
            </thead>
            <tbody>
              {rows.slice(0, shown).map(({ trip, attention }) => (
                <tr key={trip.id} data-level={attention.level} aria-current={isChosen(trip.id)}>
                  <td class="trip-state">
                    <StateChip state={trip.state} />
                  </td>
                  <TripCells city={city.city} trip={{ ...trip, is_street_ride: !trip.rider && trip.state === 'IN_PROGRESS' }} product={hasProduct && productName(trip.product)}>
                    {trip.offered_driver && (
                      <span class="hint">
                        <DriverName id={trip.offered_driver} />
                      </span>
                    )}
                  </TripCells>
                  <td class="trip-when">
                    <div class="trip-times">
                      <Arrival city={city} trip={trip.id} isShort /> <Waited city={city} trip={trip.id} />
                    </div>
                  </td>
                  <td class="trip-price number spare">{money(trip.dropoff && trip.fare)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      ) : city.version.value === 0 ? (
        <Loading lines={8} />
      ) : state || text.trim() ? (
        <Nothing title={t('No matching open trips', 'Keine offene Fahrt passt')}>
          <button onClick={() => setQuery({ show: 'ended', state: undefined })}>{t('Search ended trips', 'In den beendeten Fahrten suchen')}</button>
        </Nothing>
      ) : (
        <Nothing title={t('No open trips', 'Keine Fahrt ist offen')}>
          <p>{t('Requests appear here immediately. Those that need attention come first.', 'Anfragen erscheinen hier sofort, und die, die Hilfe brauchen, stehen zuerst.')}</p>
        </Nothing>
      )}
      {rows.length > shown && (
        <p class="more-rows">
          <button onClick={() => setShown(shown + ROWS)}>{t('Show more trips', 'Mehr Fahrten zeigen')}</button>
        </p>
      )}
    </>
  );
}
