/** Why a driver cannot go online, in words. */
import { t, words } from '../../locale/language';
import type { Driver } from './fleet';

export function obstacleText({ reason, detail }: Driver['obstacles'][number]): string {
  // Only the English detail names the paper: `the driving licence is missing; submit it`.
  const paper = words(/^the (.+?) (?:is missing|waits|expired)/.exec(detail)?.[1]?.replaceAll(' ', '_') ?? '');
  const known: Record<string, string> = {
    DRIVER_NOT_APPLIED: t('Has not applied yet', 'Noch nicht beworben'),
    DRIVER_NOT_APPROVED: t('Not approved yet', 'Noch nicht zugelassen'),
    DRIVER_SUSPENDED: t('Suspended', 'Gesperrt'),
    VEHICLE_MISSING: t('No vehicle', 'Kein Fahrzeug'),
    VEHICLE_NOT_APPROVED: t('Vehicle not approved', 'Fahrzeug nicht zugelassen'),
    DOCUMENT_MISSING: t(`Missing: ${paper}`, `Fehlt: ${paper}`),
    DOCUMENT_NOT_APPROVED: t(`Not reviewed: ${paper}`, `Nicht geprüft: ${paper}`),
    DOCUMENT_EXPIRED: t(`Expired: ${paper}`, `Abgelaufen: ${paper}`),
  };
  return known[reason] ?? words(reason);
}
