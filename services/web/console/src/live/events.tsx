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
  TripScheduled: [t('Ride booked for later', 'Fahrt vorbestellt'), 'new'],
  TripActivated: [t('Search for a booked ride began', 'Suche für eine Vorbestellung begann'), 'new'],
  TripPromised: [t('Driver promised a booked ride', 'Fahrer hat eine Vorbestellung zugesagt'), 'good'],
  PromiseConfirmed: [t('Driver confirmed a booked ride', 'Fahrer hat eine Vorbestellung bestätigt'), 'good'],
  PromiseEnded: [t('A booked ride has lost its driver', 'Vorbestellung hat ihren Fahrer verloren'), 'bad'],
  TripMoved: [t('A booked ride has another time', 'Vorbestellung hat eine andere Zeit'), 'plain'],
  PickupReminded: [t('Reminder of a booked ride', 'Erinnerung an eine Vorbestellung'), 'plain'],
  TripHandedOver: [t('Another fleet took over', 'Andere Flotte hat übernommen'), 'new'],
  OfferMade: [t('Offered to a driver', 'Einem Fahrer angeboten'), 'plain'],
  OfferAccepted: [t('Driver accepted', 'Fahrer hat angenommen'), 'good'],
  OfferDeclined: [t('Driver declined', 'Fahrer hat abgelehnt'), 'bad'],
  OfferExpired: [t('Driver did not answer', 'Fahrer hat nicht geantwortet'), 'bad'],
  DriverArrived: [t('Driver arrived', 'Fahrer ist am Abholort'), 'plain'],
  TripStarted: [t('Ride began', 'Fahrt hat begonnen'), 'plain'],
  DriverKept: [t('The caller was told the car', 'Dem Anrufer wurde das Auto genannt'), 'plain'],
  DestinationChanged: [t('New destination', 'Neues Ziel'), 'plain'],
  PaymentUnconfirmed: [t('Card payment not confirmed', 'Kartenzahlung nicht bestätigt'), 'bad'],
  PaymentMethodChanged: [t('Changed to payment in the car', 'Auf Zahlung im Auto umgestellt'), 'plain'],
  TripCompleted: [t('Ride completed', 'Fahrt beendet'), 'good'],
  TripCancelled: [t('Trip cancelled', 'Fahrt storniert'), 'bad'],
  TripReleased: [t('The trip lost its driver', 'Fahrt hat ihren Fahrer verloren'), 'bad'],
  TripExchanged: [t('Another driver took over', 'Anderer Fahrer hat übernommen'), 'plain'],
  TripExpired: [t('No driver was found', 'Kein Fahrer gefunden'), 'bad'],
};

export function Events({ city }: { city: LiveCity }) {
  void city.version.value;
  if (city.events.length === 0) {
    const past = t('Nothing happened yet in these minutes.', 'In diesen Minuten ist noch nichts passiert.');
    return <p class="empty">{city.isPast ? past : t('Nothing has happened since you opened the console.', 'Seit Sie die Konsole geöffnet haben, ist nichts passiert.')}</p>;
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
  const [text, kind] = EVENTS[news.kind] ?? [t('The trip has changed', 'Die Fahrt hat sich geändert'), 'plain'];
  const isAtEnd = news.kind === 'TripCompleted' || news.kind === 'DestinationChanged';
  const place = placeTitle(isAtEnd ? about?.dropoff_place : about?.pickup_place) ?? (hasAddress ? addressOf(city.city, isAtEnd ? about?.dropoff : about?.pickup) : undefined);
  return (
    <li>
      <a class="row event" href={count > 1 ? '/console/trips' : `/console/trips/${news.trip}`}>
        <time>{news.occurred_at && clockTime(news.occurred_at, city.city.time_zone, 'time')}</time>
        <span class="mark" data-kind={kind}>
          {count > 1 ? t(`${count} trips got another driver`, `${count} Fahrten bekamen andere Fahrer`) : text}
        </span>
        {count === 1 && (place || (hasAddress && about)) && <span class="hint">{place}</span>}
      </a>
    </li>
  );
}
