/** The trips that have ended: a search by words and days, the totals of all that fit, and their export. */
import { computed } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import type { Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { ENDED_STATES, stateName, type TripState } from '../../../../shared/src/trip/trip-states';
import { localText } from '../../../../shared/src/locale/zone';
import { may } from '../../people/fleets/me';
import type { City, LiveCity } from '../../live/feed';
import { Nothing, Totals, Waiting } from '../../parts/layout';
import { StateChip } from '../../parts/state-chip';
import { LOCALE, t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { chosenState, hasSeveralProducts, isChosen, SearchField, StateField, TripCells, TripHeadings, type ListProps } from './columns';
import { ExportTrips } from './export';
import { daysOf, PERIODS, type Days, type Period } from './filter';
import { useProductName } from '../product';
import { useEndedTrips, useSettled } from './search';

const PERIOD_NAMES: Record<Period, string> = {
  today: t('Today', 'Heute'),
  yesterday: t('Yesterday', 'Gestern'),
  week: t('Last 7 days', 'Letzte 7 Tage'),
  month: t('Last 30 days', 'Letzte 30 Tage'),
  all: t('Any time', 'Jederzeit'),
  days: t('Custom dates…', 'Tage wählen…'),
};

const CANCELLED_BY: Record<string, string> = {
  RIDER: t('Cancelled by the rider', 'Vom Fahrgast storniert'),
  DRIVER: t('No-show', 'Fehlfahrt'),
  OPERATOR: t('Cancelled by an operator', 'Von der Zentrale storniert'),
};

/** The day in the city. A component is shown again only when it changes. */
function useToday(city: LiveCity): string {
  const today = useMemo(
    () =>
      computed(() => {
        void city.version.value;
        return localText(city.now(), city.city.time_zone).slice(0, 10);
      }),
    [city],
  );
  return today.value;
}

export function EndedTrips({ city, text: typed, setText }: ListProps) {
  const text = useSettled(typed.trim());
  const chosen = { from: query.value.get('from'), to: query.value.get('to') };
  // Who looks for a certain trip rarely knows its day.
  const period = PERIODS.find((one) => one === query.value.get('period')) ?? (chosen.from || chosen.to ? 'days' : text ? 'all' : 'week');
  const days = daysOf(period, useToday(city), chosen);
  const state = chosenState(ENDED_STATES);
  const { pages, isCurrent, problem, reload, totals, older } = useEndedTrips({ city: city.city.id, ended: true, text, state: state ?? null, ...days });
  return (
    <>
      <div class="trip-filters">
        <SearchField text={typed} setText={setText} />
        <StateField states={ENDED_STATES} view="ended" />
        <PeriodFields period={period} days={days} chosen={chosen} />
        <ExportTrips city={city.city} search={isCurrent && pages?.trips.length ? pages.search : undefined} count={totals.value && countOf(totals.value)} />
      </div>
      {!pages || problem ? (
        <Waiting problem={problem} reload={reload} lines={8} />
      ) : pages.trips.length > 0 ? (
        <>
          {totals.problem ? <Waiting problem={totals.problem} reload={totals.reload} /> : <TripTotals sums={totals.value} state={state} />}
          <Rows city={city.city} trips={pages.trips} isCurrent={isCurrent} />
        </>
      ) : (
        <Nothing title={pages.next ? t('No matches among recent trips', 'Keine der neueren Fahrten passt') : text || state ? t('No matching trips', 'Keine beendete Fahrt passt') : t('No trips ended in this period', 'In dieser Zeit wurde keine Fahrt beendet')}>
          <p>{text ? t('Search by rider, passenger, driver, plate, phone number or place name.', 'Die Suche findet Fahrgäste, Fahrer, Kennzeichen, Telefonnummern und Orte, die mit Namen gewählt wurden.') : t('Completed and cancelled trips appear here, with what they cost.', 'Beendete und stornierte Fahrten erscheinen hier, mit ihrem Preis.')}</p>
          {period !== 'all' && <button onClick={() => setQuery({ period: 'all', from: undefined, to: undefined })}>{t('Search all dates', 'Ohne Zeitgrenze suchen')}</button>}
        </Nothing>
      )}
      {older.problem && <p role="alert">{problemText(older.problem)}</p>}
      {isCurrent && pages?.next && (
        <p class="more-rows">
          <button disabled={older.isBusy} onClick={older.load}>
            {text ? t('Search older trips', 'In älteren Fahrten suchen') : t('Show older trips', 'Ältere Fahrten zeigen')}
          </button>
        </p>
      )}
    </>
  );
}

function PeriodFields({ period, days, chosen }: { period: Period; days: Days; chosen: Days }) {
  // The fields begin with the days that were shown.
  const choose = (next: string) => setQuery({ period: next, from: (next === 'days' && days.from) || undefined, to: (next === 'days' && days.to) || undefined });
  return (
    <>
      <select aria-label={t('Period', 'Zeitraum')} value={period} onChange={(event) => choose(event.currentTarget.value)}>
        {PERIODS.map((one) => (
          <option key={one} value={one}>
            {PERIOD_NAMES[one]}
          </option>
        ))}
      </select>
      {period === 'days' && (
        <span class="trip-days">
          <input type="date" aria-label={t('Start date', 'Erster Tag')} value={chosen.from ?? ''} onChange={(event) => setQuery({ period, from: event.currentTarget.value }, true)} />
          –
          <input type="date" aria-label={t('End date', 'Letzter Tag')} value={chosen.to ?? ''} onChange={(event) => setQuery({ period, to: event.currentTarget.value }, true)} />
        </span>
      )}
    </>
  );
}

type Sums = Schemas['TripTotals'];

function countOf({ totals }: Sums, state?: TripState): number {
  return totals.filter((total) => !state || total.state === state).reduce((sum, total) => sum + total.count, 0);
}

/** A city that has changed its currency has trips in both. */
function chargesOf({ totals }: Sums): string {
  const sums = new Map<string, number>();
  for (const { charge } of totals) if (charge) sums.set(charge.currency, (sums.get(charge.currency) ?? 0) + charge.amount_minor);
  return Array.from(sums, ([currency, sum]) => money({ currency, amount_minor: sum })).join(' + ');
}

function TripTotals({ sums, state }: { sums: Sums | undefined; state: TripState | undefined }) {
  const count = (one?: TripState) => sums && countOf(sums, one).toLocaleString(LOCALE);
  const charged = [t('Charged', 'Berechnet'), sums && chargesOf(sums), t('before refunds', 'vor Erstattungen')] as const;
  return (
    <>
      <Totals of={[...(state ? [state] : ENDED_STATES).map((one) => [stateName(one), count(one)] as const), ...(may('payments:read') ? [charged] : [])]} />
      {sums?.next_page_token && <p role="status">{t('These totals exclude the oldest trips. Choose a shorter period to count them all.', 'Diesen Summen fehlen die ältesten Fahrten. Wählen Sie einen kürzeren Zeitraum, um alle zu zählen.')}</p>}
    </>
  );
}

function Rows({ city, trips, isCurrent }: { city: City; trips: readonly Schemas['OperatorTripView'][]; isCurrent: boolean }) {
  const productName = useProductName(city);
  const hasProduct = hasSeveralProducts(trips);
  return (
    <div class="scrolls card" aria-busy={!isCurrent}>
      <table class="trips trip-list">
        <thead>
          <tr>
            <th>{t('Status', 'Status')}</th>
            <TripHeadings hasProduct={hasProduct} />
            <th>{t('Ended', 'Beendet')}</th>
            <th class="number spare">{t('Charge', 'Betrag')}</th>
          </tr>
        </thead>
        <tbody>
          {trips.map((trip) => (
            <tr key={trip.id} aria-current={isChosen(trip.id)}>
              <td class="trip-state">
                <StateChip state={trip.state} />
              </td>
              <TripCells city={city} trip={trip} product={hasProduct && productName(trip.product)}>
                {trip.cancellation && <span class="hint">{CANCELLED_BY[trip.cancellation.by]}</span>}
              </TripCells>
              <td class="trip-when">{trip.ended_at && clockTime(trip.ended_at, city.time_zone, 'day')}</td>
              <td class="trip-price number spare">{money(trip.charge?.amount_minor ? trip.charge : undefined)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
