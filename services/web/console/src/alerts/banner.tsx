/**
 * Tells operators about new alerts on every page. Each call for help has a card and a sound, until an operator takes care of it. Other
 * alerts have a short notice, and the navigation has their number.
 */
import { useEffect, useRef } from 'preact/hooks';
import { path } from '../../../shared/src/page/address';
import { t } from '../locale/language';
import { lazy } from '../parts/lazy';
import type { LiveCity } from '../live/feed';
import { say } from '../parts/notice';
import { alerts } from './feed';
import { OtherCellAlert } from './other-cell-alert';
import { alertsOfOtherCells } from './other-cells';
import { isMuted, startSiren, stopSiren } from './siren';
import { isCalling, titleOf } from './title';
import './alerts.css';

const OpenAlert = lazy(async () => (await import('./alert')).OpenAlert, true);

export function AlertBanner({ city }: { city: LiveCity }) {
  const calls = alerts.value.filter(isCalling);
  const otherCalls = alertsOfOtherCells.value.filter(({ alert }) => isCalling(alert));
  const ids = [...calls, ...otherCalls.map(({ alert }) => alert)].map((alert) => alert.id);
  const isCalled = ids.length > 0;
  const holder = useRef<HTMLElement>(null);
  useEffect(() => {
    if (!isCalled) return undefined;
    const before = document.title;
    document.title = `SOS – ${before}`;
    startSiren();
    return () => {
      stopSiren();
      document.title = before;
    };
  }, [isCalled]);
  // The page with all alerts has these, too.
  const isHidden = path.value === '/alerts' || !isCalled;
  useNotices();
  useEffect(() => {
    document.body.classList.toggle('has-alerts', !isHidden);
  }, [isHidden]);
  const key = isHidden ? '' : ids.join();
  useEffect(() => {
    // In the top layer, it is above dialogs that were open before.
    const element = holder.current;
    if (!element?.showPopover || !key) return;
    if (element.matches(':popover-open')) element.hidePopover();
    element.showPopover();
  }, [key]);
  if (isHidden) return null;
  return (
    <section class="alerts" ref={holder} data-above={path.value} popover="manual" aria-label={t('Alerts', 'Alarme')}>
      {isMuted.value && <p class="hint">{t('Click anywhere to enable sound.', 'Klicken Sie auf die Seite, um den Ton einzuschalten.')}</p>}
      <ul>
        {calls.map((alert) => (
          <OpenAlert key={alert.id} alert={alert} city={city} isShort />
        ))}
        {otherCalls.map(({ alert, cell }) => (
          <OtherCellAlert key={alert.id} alert={alert} cell={cell} />
        ))}
      </ul>
    </section>
  );
}

/** Names each new alert that does not have to interrupt the work. */
function useNotices(): void {
  const known = useRef(new Set<string>());
  const own = alerts.value;
  const others = alertsOfOtherCells.value;
  useEffect(() => {
    const added = [...own, ...others.map(({ alert }) => alert)].filter((alert) => !known.current.has(alert.id) && alert.kind !== 'SOS');
    for (const alert of added) known.current.add(alert.id);
    if (added.length === 0 || path.peek() === '/alerts') return;
    const text = added.length === 1 ? `${titleOf(added[0]!)}.` : t(`${added.length} open alerts.`, `${added.length} offene Alarme.`);
    say(text, { href: '/console/alerts', text: t('View alerts', 'Alarme öffnen') });
  }, [own, others]);
}
