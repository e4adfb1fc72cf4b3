/** Who is signed in, and the partner fleet to which they are limited. */
import { effect, signal } from '@preact/signals';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { session } from '../../../../shared/src/gateway/session';

export const me = signal<Schemas['CurrentSessionView'] | undefined>(undefined);

/** Whether the operator sees everything. Pages hide what is closed to partner fleets. */
export const isOfHouse = () => !me.value?.fleet;

export type Scope = 'trips:write' | 'drivers:write' | 'payments:read' | 'payments:write' | 'audit:read';

/** Whether the operator's role has a scope. Pages hide what it lacks, and the gateway refuses it. */
export const may = (scope: Scope) => me.value?.scopes.includes(scope) ?? true;

/** Whether the operator may manage other operators and everything else. */
export const isAdministrator = () => (me.value?.operator_role ?? 'ADMINISTRATOR') === 'ADMINISTRATOR';

/** The id of the operator's fleet. The house has this name, too, in the API. */
export const ownFleet = () => me.value?.fleet ?? 'house';

effect(() => {
  if (session.value !== 'open') {
    me.value = undefined;
    return;
  }
  // Without an answer, the gateway still limits an operator of a fleet; only its name is missing.
  get('/v1/sessions/current').then(
    (answer) => (me.value = answer),
    () => undefined,
  );
});

/** The fleet of the operator in the top bar. The house has no name there. */
export function fleetTitle(): string | undefined {
  return me.value?.fleet_name ?? me.value?.fleet ?? undefined;
}
