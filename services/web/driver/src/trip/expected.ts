/** What a trip will look like when its unsent steps have arrived. */
import type { Step } from '../shift/outbox';
import type { Trip } from '../shift/shift';
import { inCash } from './bill';

export function afterSteps(trip: Trip, steps: readonly Step[], cashStepMinor: number): Trip {
  return steps.filter((step) => step.trip === trip.id).reduce((before, step) => afterStep(before, step, cashStepMinor), trip);
}

function afterStep(trip: Trip, { type, fields, at }: Step, cashStepMinor: number): Trip {
  if (type === 'arrive') return trip.state === 'EN_ROUTE' ? { ...trip, state: 'ARRIVED', arrived_at: new Date(at).toISOString() } : trip;
  if (type === 'start') return { ...trip, state: 'IN_PROGRESS' };
  const method = fields.paid_with && fields.paid_with !== 'UNPAID' ? fields.paid_with : trip.payment_method;
  // Only the gateway can price a distance driven.
  const fareMinor = trip.meter ? fields.metered?.amount_minor : trip.fare && trip.fare.amount_minor + (trip.waiting_fee?.amount_minor ?? 0);
  const minor = (fields.costs ?? []).reduce((sum, cost) => sum + cost.amount.amount_minor, fareMinor ?? 0);
  const charge = trip.fare && typeof fareMinor === 'number' ? { ...trip.fare, amount_minor: method === 'CASH' ? inCash(minor, cashStepMinor) : minor } : null;
  return { ...trip, state: 'COMPLETED', payment_method: method, charge, ...(fields.paid_with === 'UNPAID' && { unpaid: charge }) };
}
