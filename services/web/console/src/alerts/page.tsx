/** All alerts: the open ones with everything to act, and the others with what operators have done about them. */
import { useEffect, useRef } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { get } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { addressWith, Nothing, Part, Split } from '../parts/layout';
import { ListEnd, usePaged } from '../parts/paged';
import { AlertFacts, OpenAlert } from './alert';
import { alerts, isUncertain, type Alert } from './feed';
import { OtherCellAlert } from './other-cell-alert';
import { alertsOfOtherCells, namesOf, otherCells } from './other-cells';
import { titleOf } from './title';

/** Number of alerts whose phone numbers are asked for. A trip's page has those of the others. */
const PHONES_MAX = 20;

export function AlertsPage({ city }: { city: LiveCity }) {
  const open = alerts.value;
  const others = alertsOfOtherCells.value;
  const silent = otherCells.value.filter((cell) => cell.isUncertain).map(namesOf).join(', ');
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Alerts', 'Alarme')}</h1>
      </div>
      {isUncertain.value && <p role="alert">{t('New alerts may be missing because a service is not responding.', 'Neue Alarme können fehlen, weil ein Dienst nicht antwortet.')}</p>}
      {silent && <p role="alert">{t(`New alerts from ${silent} may be missing because a service is not responding.`, `Neue Alarme aus ${silent} können fehlen, weil ein Dienst nicht antwortet.`)}</p>}
      {open.length + others.length === 0 && (
        <Nothing title={t('No open alerts', 'Keine offenen Alarme')}>
          <p>{t('SOS calls and unusual rides appear here and in a banner on every page.', 'Notrufe und auffällige Fahrten erscheinen hier und auf jeder Seite.')}</p>
        </Nothing>
      )}
      <ul class="alert-list">
        {open.map((alert, place) => (
          <OpenAlert key={alert.id} alert={alert} city={city} hasPhones={place < PHONES_MAX} />
        ))}
        {others.map(({ alert, cell }) => (
          <OtherCellAlert key={alert.id} alert={alert} cell={cell} />
        ))}
      </ul>
      <h2 class="next-part">{t('Closed', 'Geschlossen')}</h2>
      <ClosedAlerts city={city} open={open.map((alert) => alert.id).join()} />
    </main>
  );
}

/** `open` changes with the open alerts. One that is closed moves to this list. */
function ClosedAlerts({ city, open }: { city: LiveCity; open: string }) {
  const list = usePaged('', async (page_token, signal) => {
    const page = await get('/v1/operator/closed-alerts', { query: { page_token }, signal });
    return { items: page.alerts.filter((alert) => alert.closed_at), next: page.next_page_token };
  });
  const { reload } = list;
  const knownRef = useRef(open);
  useEffect(() => {
    if (knownRef.current !== open) reload();
    knownRef.current = open;
  }, [open, reload]);
  const chosen = list.items?.find((alert) => alert.id === query.value.get('alert'));
  return (
    <Split name={t('Closed alert', 'Geschlossener Alarm')} chosen={chosen?.id} details={chosen && <Closed alert={chosen} city={city} />} close={() => setQuery({ alert: undefined })}>
      {list.items?.length === 0 && <p class="empty">{t('No closed alerts yet.', 'Noch keine geschlossenen Alarme.')}</p>}
      {!!list.items?.length && (
        <div class="scrolls card">
          <table class="trips">
            <thead>
              <tr>
                <th>{t('Alert', 'Alarm')}</th>
                <th class="spare">{t('Action taken', 'Ergriffene Maßnahme')}</th>
                <th>{t('When', 'Wann')}</th>
              </tr>
            </thead>
            <tbody>
              {list.items.map((alert) => (
                <tr key={alert.id} aria-current={alert === chosen}>
                  <td class="wraps">
                    <a class="opens" href={addressWith('alert', alert.id)}>
                      {titleOf(alert)}
                    </a>
                  </td>
                  <td class="wraps spare">
                    <span class="excerpt">{alert.note}</span>
                  </td>
                  <td>{alert.created_at && clockTime(alert.created_at, city.city.time_zone, 'date')}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      <ListEnd list={list} />
    </Split>
  );
}

function Closed({ alert, city }: { alert: Alert; city: LiveCity }) {
  const time = clockTime(alert.closed_at!, city.city.time_zone, 'date');
  return (
    <Part title={titleOf(alert)}>
      <AlertFacts alert={alert} city={city} />
      <blockquote>{alert.note}</blockquote>
      <p class="hint">{t(`Closed on ${time}`, `Geschlossen am ${time}`)}</p>
    </Part>
  );
}
