/** The trips that are booked ahead, the next one first: who has promised to drive them, and those that still need a driver. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime, money, roughly } from '../../../shared/src/locale/format';
import type { LiveCity } from '../live/feed';
import { addressWith, Nothing, Waiting } from '../parts/layout';
import { useLoaded } from '../parts/data/load';
import { DriverName } from '../parts/name';
import { t, words } from '../locale/language';
import { problemText } from '../locale/problems';
import { isChosen } from '../trips/list/columns';
import { useProductName } from '../trips/product';
import { shortPlace, TripRider, tripTitle, TripWay } from '../trips/title';
import { ChangeBookings, type Change } from './change';
import './bookings.css';

type Trip = Schemas['OperatorTripView'];

/** The events that change this list. */
const CHANGES = new Set(['TripScheduled', 'TripActivated', 'TripCancelled', 'TripPromised', 'PromiseConfirmed', 'PromiseEnded', 'TripMoved', 'TripEdited', 'TripOverdue']);
/** A trip without a driver is marked when its pickup is nearer than this. */
const SOON_MS = 3 * 3_600_000;

export function Bookings({ city }: { city: LiveCity }) {
  void city.version.value;
  const zone = city.city.time_zone;
  const productName = useProductName(city.city);
  const series = query.value.get('series') ?? undefined;
  const isOpenOnly = query.value.has('open');
  const last = city.events.find((event) => CHANGES.has(event.kind));
  const list = useBookings(city.city.id, series, isOpenOnly, `${last?.trip} ${last?.version}`);
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  /** The dialog keeps its trips, also if the list changes meanwhile. */
  const [dialog, setDialog] = useState<{ change: Change; trips: Trip[] }>();
  const trips = list.trips;
  const selected = trips?.filter((trip) => chosen.has(trip.id)) ?? [];
  const toggle = (ids: string[], isOn: boolean) => {
    const next = new Set(chosen);
    for (const id of ids) {
      if (isOn) next.add(id);
      else next.delete(id);
    }
    setChosen(next);
  };
  const count = selected.length;
  if (!trips) return <Waiting problem={list.problem} reload={list.reload} lines={8} />;
  return (
    <>
      <div class="bookings-head">
        <label class="choice">
          <input type="checkbox" checked={isOpenOnly} onChange={() => setQuery({ open: isOpenOnly ? undefined : '1' })} /> {t('Unassigned only', 'Nur ohne Fahrer')}
        </label>
        {series && (
          <>
            <span class="badge">{t('One series', 'Eine Serie')}</span> <a href="/console/trips?show=booked">{t('Show all', 'Alle zeigen')}</a>
          </>
        )}
        {trips.length > 0 && (
          <span class="actions">
            <label class="choice">
              <input
                type="checkbox"
                checked={selected.length === trips.length}
                onChange={(event) => {
                  const ids = trips.map((trip) => trip.id);
                  toggle(ids, event.currentTarget.checked);
                }}
              />{' '}
              {t('Select all', 'Alle auswählen')}
            </label>
            <button disabled={selected.length === 0} onClick={() => setDialog({ change: 'move', trips: selected })}>
              {count > 1 ? t(`Move ${count} rides…`, `${count} Fahrten verschieben…`) : t('Move…', 'Verschieben…')}
            </button>
            <button class="danger" disabled={selected.length === 0} onClick={() => setDialog({ change: 'cancel', trips: selected })}>
              {count > 1 ? t(`Cancel ${count} rides…`, `${count} Fahrten stornieren…`) : t('Cancel…', 'Stornieren…')}
            </button>
          </span>
        )}
      </div>
      {trips.length === 0 ? (
        <Nothing title={isOpenOnly ? t('All pre-bookings are assigned', 'Jede Vorbestellung hat einen Fahrer') : t('No pre-bookings', 'Keine Vorbestellungen')} />
      ) : (
        <div class="scrolls card">
          <table class="trips bookings">
            <thead>
              <tr>
                <th>
                  <span class="unseen">{t('Selected', 'Ausgewählt')}</span>
                </th>
                <th>{t('Pickup', 'Abholung')}</th>
                <th class="number spare">{t('In', 'In')}</th>
                <th>{t('Rider', 'Fahrgast')}</th>
                <th>{t('Route', 'Strecke')}</th>
                <th class="spare">{t('Driver', 'Fahrer')}</th>
                <th class="spare">{t('Note', 'Notiz')}</th>
                <th class="number spare">{t('Price', 'Preis')}</th>
              </tr>
            </thead>
            <tbody>
              {trips.map((trip) => {
                const left = Date.parse(trip.pickup_at!) - city.now();
                const at = clockTime(trip.pickup_at!, zone, 'day');
                const stops = trip.stops.map((stop) => shortPlace(city.city, stop, stop.place)).join(', ');
                // The first product is the usual one.
                const product = trip.product !== city.city.products[0]?.id && productName(trip.product);
                return (
                  <tr key={trip.id} data-level={!trip.promise && !trip.waits_for_call && left < SOON_MS ? 1 : 0} aria-current={isChosen(trip.id)}>
                    <td>
                      <input
                        type="checkbox"
                        aria-label={`${at}, ${tripTitle(city.city, trip)}`}
                        checked={chosen.has(trip.id)}
                        onChange={(event) => toggle([trip.id], event.currentTarget.checked)}
                      />
                    </td>
                    <td class="wait">
                      <a class="opens" href={addressWith('trip', trip.id)} aria-current={isChosen(trip.id)}>
                        {at}
                      </a>
                    </td>
                    <td class="number spare">{trip.waits_for_call ? t('will-call', 'auf Abruf') : roughly(Math.max(0, left) / 1000)}</td>
                    <td>
                      <TripRider trip={trip} />{' '}
                      {trip.series && !series && (
                        <a class="hint" href={`/console/trips?show=booked&series=${trip.series}`}>
                          {t('series', 'Serie')}
                        </a>
                      )}
                    </td>
                    <td class="wraps">
                      <TripWay city={city.city} trip={trip} />
                      {stops && <small>{t(`via ${stops}`, `über ${stops}`)}</small>}
                    </td>
                    <td class="spare">
                      <PromisedBy trip={trip} />
                    </td>
                    <td class="wraps spare">{[product, ...trip.needs.map(words), trip.note_to_driver].filter(Boolean).join(', ')}</td>
                    <td class="number spare">{money(trip.dropoff && trip.fare)}</td>
                  </tr>
                );
              })}
            </tbody>
          </table>
        </div>
      )}
      {list.problem && <p role="alert">{problemText(list.problem)}</p>}
      {list.next && (
        <p>
          <button onClick={list.next}>{t('Show later trips', 'Spätere Fahrten zeigen')}</button>
        </p>
      )}
      {dialog && (
        <ChangeBookings
          {...dialog}
          zone={zone}
          done={() => {
            setChosen(new Set());
            list.reload();
          }}
          close={() => setDialog(undefined)}
        />
      )}
    </>
  );
}

/** Who has promised a trip. */
export function PromisedBy({ trip }: { trip: Pick<Trip, 'promise' | 'driver_profile'> }) {
  const { promise, driver_profile: profile } = trip;
  if (!promise) return <span class="missing">{t('No driver yet', 'Noch kein Fahrer')}</span>;
  return (
    <>
      <a href={`/console/drivers/${promise.driver}`}>{profile?.first_name ?? <DriverName id={promise.driver} />}</a>{' '}
      <span class="hint">{promise.confirmed ? t('confirmed', 'bestätigt') : t('accepted', 'zugesagt')}</span>
    </>
  );
}

/** The booked trips. A change loads all pages again that are shown, so that what the operator has chosen stays. */
function useBookings(city: string, series: string | undefined, isOpenOnly: boolean, change: string) {
  const [pages, setPages] = useState(1);
  const wanted = { city, series, without_promise: isOpenOnly ? 'true' : undefined };
  const { value, problem, reload } = useLoaded(JSON.stringify([wanted, pages, change]), async (signal) => {
    const trips: Trip[] = [];
    let next: string | undefined;
    for (let page = 0; page < pages && (next || page === 0); page++) {
      // Each page needs the token of the one before.
      // oxlint-disable-next-line no-await-in-loop
      const answer = await get('/v1/operator/bookings', { query: { ...wanted, page_token: next }, signal });
      trips.push(...answer.trips);
      next = answer.next_page_token ?? undefined;
    }
    return { trips, next };
  });
  return { trips: value?.trips, problem, reload, next: value?.next ? () => setPages(pages + 1) : undefined };
}
