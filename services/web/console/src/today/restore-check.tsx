/** When the server has last shown that its backups can be restored. A failure is among the server's problems. */
import type { JSX } from 'preact';
import { get } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { useLoaded } from '../parts/data/load';

export function RestoreCheck({ zone }: { zone: string }): JSX.Element | null {
  const { value } = useLoaded('restore-check', (signal) => get('/v1/operator/server-problems', { signal }));
  if (!value?.restore_checked_at) return null;
  const time = clockTime(value.restore_checked_at, zone, 'day');
  return <p class="hint">{t(`Last successful test restore of a backup: ${time}`, `Letzte erfolgreiche Probe-Wiederherstellung einer Sicherung: ${time}`)}</p>;
}
