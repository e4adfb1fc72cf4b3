/** Books rides for somebody who calls: the form, and above it what was booked last. */
import { useSignalEffect } from '@preact/signals';
import { useState } from 'preact/hooks';
import { query } from '../../../shared/src/page/address';
import type { LiveCity } from '../live/feed';
import { bookingWish, takeWish } from '../search/wish';
import { t } from '../locale/language';
import { Booked } from './booked';
import { EditBooking } from './edit/page';
import { BookingForm, type Booking, type Start } from './form';
import { coordinatesIn, placeFrom } from './places';
import { SeriesResult, type BookedSeries } from './several';
import './book.css';

/** What the search, another page or the address says about the ride. */
function wishedStart(): Start {
  const wish = takeWish();
  const place = (end: 'pickup' | 'dropoff') => (wish?.[end] ? placeFrom(wish[end]) : coordinatesIn(query.peek().get(end) ?? ''));
  return { phone: wish?.phone ?? '', pickup: place('pickup'), dropoff: place('dropoff') };
}

export function BookPage({ city }: { city: LiveCity }) {
  const edited = query.value.get('edit');
  return edited ? <EditBooking key={edited} city={city} id={edited} /> : <NewBookings city={city} />;
}

function NewBookings({ city }: { city: LiveCity }) {
  /** The rides of the last call, the last one first. */
  const [booked, setBooked] = useState<readonly Booking[]>([]);
  const [series, setSeries] = useState<{ booked: BookedSeries; name: string }>();
  const [form, setForm] = useState<{ number: number; start: Start }>(() => ({ number: 0, start: wishedStart() }));
  const begin = (start: Start) => setForm(({ number }) => ({ number: number + 1, start }));
  useSignalEffect(() => {
    if (bookingWish.value) begin(wishedStart());
  });
  const [last] = booked;
  return (
    <main class="page bookings-desk">
      <div class="page-head">
        <h1>{t('Book a ride', 'Fahrt bestellen')}</h1>
      </div>
      {series && <SeriesResult booked={series.booked} name={series.name} zone={city.city.time_zone} />}
      {last && <Booked city={city} trips={booked.map((one) => one.trip)} name={last.name} another={() => begin(last.another)} />}
      {/* The next caller gets an empty form. */}
      <BookingForm
        key={form.number}
        city={city}
        start={form.start}
        booked={(booking) => {
          const isSameCall = !!form.start.isAnother && booking.trip.rider === last?.trip.rider;
          setBooked(isSameCall ? [booking, ...booked] : [booking]);
          setSeries(undefined);
          begin({ phone: '' });
        }}
        bookedSeries={(all, name) => {
          setSeries({ booked: all, name });
          setBooked([]);
          begin({ phone: '' });
        }}
      />
    </main>
  );
}
