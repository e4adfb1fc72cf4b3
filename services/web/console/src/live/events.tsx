/** What has just happened in the city, with the place of each trip. */
import { placeTitle } from '../../../shared/src/places/chosen-place';
import { clockTime } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { addressOf } from '../parts/data/names';
import type { LiveCity } from './feed';
import type { News } from './news';

/** With more open trips, an event has left the list before its address is loaded. */
const ADDRESSES_TRIPS_MAX = 500;

/** What an event means for people, and the class of its mark. */
export const EVENTS: Record<string, [text: string, kind: 'good' | 'bad' | 'new' | 'plain']> = {
  TripRequested: [t('Ride requested', 'Fahrt angefragt'), 'new'],
  TripScheduled: [t('Ride pre-booked', 'Fahrt vorbestellt'), 'new'],
  TripActivated: [t('Pre-booking sent to dispatch', 'Vermittlung der Vorbestellung begonnen'), 'new'],
  TripPromised: [t('Driver accepted the pre-booking', 'Fahrer hat eine Vorbestellung zugesagt'), 'good'],
  PromiseConfirmed: [t('Driver confirmed the pre-booking', 'Fahrer hat eine Vorbestellung bestätigt'), 'good'],
  PromiseEnded: [t('Pre-booking unassigned', 'Vorbestellung ohne Fahrer'), 'bad'],
  TripEdited: [t('Booking edited', 'Bestellung geändert'), 'plain'],
  TripOverdue: [t('Pre-booking overdue', 'Vorbestellung überfällig'), 'bad'],
  TripMoved: [t('Pre-booking rescheduled', 'Vorbestellung verschoben'), 'plain'],
  PickupReminded: [t('Pre-booking reminder', 'Erinnerung an eine Vorbestellung'), 'plain'],
  TripHandedOver: [t('Another fleet took over', 'Andere Flotte hat übernommen'), 'new'],
  OfferMade: [t('Offered to a driver', 'Einem Fahrer angeboten'), 'plain'],
  OfferAccepted: [t('Driver accepted', 'Fahrer hat angenommen'), 'good'],
  OfferDeclined: [t('Driver declined', 'Fahrer hat abgelehnt'), 'bad'],
  OfferExpired: [t('Offer timed out', 'Annahmefrist abgelaufen'), 'bad'],
  DriverArrived: [t('Driver arrived', 'Fahrer ist am Abholort'), 'plain'],
  TripStarted: [t('Ride started', 'Fahrt hat begonnen'), 'plain'],
  StopReached: [t('Stop reached', 'Halt erreicht'), 'plain'],
  TripDoubted: [t('In doubt after a restore', 'Nach Wiederherstellung ungeklärt'), 'bad'],
  StopLeft: [t('Stop left', 'Halt verlassen'), 'plain'],
  DriverKept: [t('Driver locked', 'Wagen festgelegt'), 'plain'],
  DestinationChanged: [t('New destination', 'Neues Ziel'), 'plain'],
  PaymentUnconfirmed: [t('Card payment not confirmed', 'Kartenzahlung nicht bestätigt'), 'bad'],
  PaymentMethodChanged: [t('Changed to payment in the car', 'Auf Zahlung im Wagen umgestellt'), 'plain'],
  TripCompleted: [t('Ride completed', 'Fahrt beendet'), 'good'],
  TripCancelled: [t('Trip cancelled', 'Fahrt storniert'), 'bad'],
  TripReleased: [t('Driver unassigned', 'Fahrer abgezogen'), 'bad'],
  TripExchanged: [t('Another driver took over', 'Anderer Fahrer hat übernommen'), 'plain'],
  TripExpired: [t('No driver found', 'Kein Fahrer gefunden'), 'bad'],
};

export function Events({ city }: { city: LiveCity }) {
  void city.version.value;
  if (city.events.length === 0) {
    const past = t('No events in this period.', 'In diesen Minuten ist noch nichts passiert.');
    return <p class="empty">{city.isPast ? past : t('No events since you opened the console.', 'Seit Sie die Konsole geöffnet haben, ist nichts passiert.')}</p>;
  }
  const hasAddresses = city.pace() <= 1 && city.trips.size <= ADDRESSES_TRIPS_MAX;
  return (
    <ul>
      {city.events.map((news) => (
        <NewsRow key={`${news.trip}/${news.version}`} city={city} news={news} hasAddress={hasAddresses} />
      ))}
    </ul>
  );
}

function NewsRow({ city, news, hasAddress }: { city: LiveCity; news: News; hasAddress: boolean }) {
  const { about, count } = news;
  const [text, kind] = EVENTS[news.kind] ?? [t('Trip updated', 'Die Fahrt hat sich geändert'), 'plain'];
  const isAtEnd = news.kind === 'TripCompleted' || news.kind === 'DestinationChanged';
  const place = placeTitle(isAtEnd ? about?.dropoff_place : about?.pickup_place) ?? (hasAddress ? addressOf(city.city, isAtEnd ? about?.dropoff : about?.pickup) : undefined);
  return (
    <li>
      <a class="row event" href={count > 1 ? '/console/trips' : `/console/trips/${news.trip}`}>
        <time>{news.occurred_at && clockTime(news.occurred_at, city.city.time_zone, 'time')}</time>
        <span class="mark" data-kind={kind}>
          {count > 1 ? t(`${count} trips reassigned`, `${count} Fahrten bekamen andere Fahrer`) : text}
        </span>
        {count === 1 && (place || (hasAddress && about)) && <span class="hint">{place}</span>}
      </a>
    </li>
  );
}
