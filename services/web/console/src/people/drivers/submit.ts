/** What an operator enters in place of a driver, for example because the driver has no app, or brings a new paper to the office. */
import { post } from '../../../../shared/src/gateway/api';
import { isOfHouse } from '../fleets/me';
import { t } from '../../locale/language';
import { awaitsApproval, type Driver } from './fleet';

type Change = Parameters<typeof post<'/v1/operator/drivers/{id}/profile'>>[1];

/** Submits a change of the driver's profile, and returns what to tell the operator. */
export async function submitFor(driver: Driver, change: Change): Promise<string> {
  return approveOwnChange(driver, await post('/v1/operator/drivers/{id}/profile', change, { id: driver.id }));
}

/** Approves what the operator has just entered if nothing else waits for approval: they have seen only this change. Returns what to tell them. */
export async function approveOwnChange(driver: Driver, now: Driver): Promise<string> {
  const { id } = driver;
  if (!awaitsApproval(now)) return t('Saved.', 'Gespeichert.');
  const isOnlyChange = driver.state === 'APPROVED' && !awaitsApproval(driver) && now.version === driver.version + 1;
  if (!isOfHouse()) return t('Saved. The host fleet must approve it.', 'Gespeichert. Die Zentrale muss es noch zulassen.');
  if (!isOnlyChange) return t('Saved. Review the driver’s other submissions and approve them together.', 'Gespeichert. Prüfen Sie, was der Fahrer noch eingereicht hat, und lassen Sie alles zusammen zu.');
  await post('/v1/operator/drivers/{id}/approve', { version: now.version }, { id });
  return t('Saved and approved.', 'Gespeichert und zugelassen.');
}
