/** Finds what the operator has changed in the form. Nothing else is sent, so nothing else changes. */
import type { post } from '../../../../shared/src/gateway/api';
import type { Account } from '../account';
import { missingPlace, orderFields, routeFields, type Ride } from '../ride';
import { timeFields, type When } from '../when';
import type { Booking } from './booking';

export type RideChanges = Parameters<typeof post<'/v1/operator/trips/{id}/edit/quote'>>[1];
export type Edit = Omit<Parameters<typeof post<'/v1/operator/trips/{id}/edit'>>[1], 'version'>;

export interface Entered {
  ride: Ride;
  when: When;
  account: Account;
}

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

function differences<Fields extends object>(before: Fields, after: Fields): Partial<Fields> {
  return Object.fromEntries(Object.entries(after).filter(([name, value]) => !isSame(value, before[name as keyof Fields]))) as Partial<Fields>;
}

const hasOtherPayer = ({ trip }: Booking, account: Account): boolean => account.choice !== (trip.billing?.customer ?? '');

function pricedFields(ride: Ride, when: When, zone: string): RideChanges {
  return { dropoff: null, stops: [], needs: [], passengers: 0, luggage: 0, pickup_at: null, ...routeFields(ride), ...timeFields(when, zone) };
}

/** The changes that affect the price. They are undefined while the form is incomplete. */
export function rideChanges(booking: Booking, { ride, when, account }: Entered, zone: string): RideChanges | undefined {
  const isNewPayer = hasOtherPayer(booking, account);
  if (missingPlace(ride) || !timeFields(when, zone) || (isNewPayer && !account.isKnown)) return undefined;
  return {
    ...differences(pricedFields(booking.ride, booking.when, zone), pricedFields(ride, when, zone)),
    ...(isNewPayer && { billing: account.quoteFields?.billing ?? null }),
  };
}

function otherFields(ride: Ride, when: When, form: FormData): Edit {
  const waits = when.kind === 'later' && when.waitsForCall;
  return { note: '', passenger: null, pickup_place: {}, dropoff_place: {}, waits_for_call: waits, ...orderFields(ride, form) };
}

function billingChanges(booking: Booking, account: Account, form: FormData): Edit {
  const billing = account.orderFields(form)?.billing;
  if (!billing) return {};
  if (hasOtherPayer(booking, account)) return { billing };
  // Naming the customer again would drop a voucher.
  const details = { cost_centre: billing.cost_centre ?? null, fields: billing.fields ?? [] };
  const before = booking.trip.billing;
  return isSame(details, { cost_centre: before?.cost_centre ?? null, fields: before?.fields }) ? {} : { billing: details };
}

export function editOf(booking: Booking, { ride, when, account }: Entered, priced: RideChanges, form: FormData): Edit {
  const before = { ...otherFields(booking.ride, booking.when, new FormData()), note: booking.trip.note_to_driver ?? '' };
  const after = otherFields(ride, when, form);
  return {
    ...differences<Edit>(before, after),
    // A point that moves loses its words, even if the new ones are the same.
    ...(priced.pickup && { pickup_place: after.pickup_place ?? {} }),
    ...(priced.dropoff && { dropoff_place: after.dropoff_place ?? {} }),
    ...(priced.pickup_at === null && { is_for_now: true }),
    ...billingChanges(booking, account, form),
  };
}
