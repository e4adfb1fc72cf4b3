/** What the search hands to the page that it opens. Phone numbers and typed texts stay out of the address, and so out of logs and history. */
import { signal } from '@preact/signals';
import type { FoundPlace } from '../../../shared/src/places/places';

export interface BookingWish {
  phone?: string;
  pickup?: FoundPlace;
  dropoff?: FoundPlace;
}

/** What the next booking form begins with. */
export const bookingWish = signal<BookingWish | undefined>(undefined);

/** The wish for the form that opens now. The next form begins empty. */
export function takeWish(): BookingWish | undefined {
  const wish = bookingWish.peek();
  bookingWish.value = undefined;
  return wish;
}

/** The texts that the lists of trips and of riders search for next. A list removes the text that it takes. */
export const tripSearchWish = signal<string | undefined>(undefined);
export const riderSearchWish = signal<string | undefined>(undefined);

/** The rider whose details are open, for whom the search offers a booking. */
export const shownCaller = signal<{ name: string; phone: string } | undefined>(undefined);
