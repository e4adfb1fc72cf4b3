/** What the driver has submitted, and whether they may go online. */
import { signal } from '@preact/signals';
import { remember, remembered } from '../../../shared/src/account/account';
import { get, type Schemas } from '../../../shared/src/gateway/api';

export type Profile = Schemas['DriverView'];

export const profile = signal<Profile | undefined>(undefined);

export function setProfile(known: Profile): void {
  profile.value = known;
  remember('profile', known);
}

/** Without a network, the last answer counts. */
export async function loadProfile(): Promise<void> {
  try {
    setProfile(await get('/v1/driver/profile'));
  } catch (error) {
    const before = remembered<Profile>('profile');
    if (!before) throw error;
    profile.value ??= before;
  }
}
