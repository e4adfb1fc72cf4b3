/** What needs a decision at present, the most urgent first. Each line leads to the page on which it is decided. */
import { get } from '../../../shared/src/gateway/api';
import { money, roughly } from '../../../shared/src/locale/format';
import { alerts, isUncertain } from '../alerts/feed';
import { titleOf } from '../alerts/title';
import { shownNow } from '../parts/data/clock';
import { isOfHouse, may, me } from '../people/fleets/me';
import { Icon, type IconName } from '../parts/icon';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { Loading, Part } from '../parts/layout';
import { useLoaded } from '../parts/data/load';
import { needsAttention, waitedMs, waitingTrips } from '../trips/trouble';
import { QUEUE_TEXTS } from './queue-texts';
import { areQueuesUncertain, queues } from './queues';
import { TaskLink } from './task-link';

interface Decision {
  icon: IconName;
  /** 0: when there is time; 1: soon; 2: at once. */
  level: number;
  title: string;
  note: string;
  path: string;
}

export function Decisions({ city }: { city: LiveCity }) {
  const owed = useOwed(city);
  const all = [openAlerts(), longWaits(city), ...counted(), owed].filter((one): one is Decision => !!one);
  const isIncomplete = areQueuesUncertain.value || (isOfHouse() && isUncertain.value) || city.connection.value === 'lost';
  return (
    <Part title={t('Needs attention', 'Zu erledigen')}>
      <ul class="decisions">
        {all.map(({ path, ...task }) => (
          <TaskLink key={task.title.replace(/\d/g, '')} href={`/console${path}`} {...task} />
        ))}
      </ul>
      {isIncomplete ? (
        <p class="hint" role="status">
          {t('This list may be incomplete because a service is not responding.', 'Hier kann etwas fehlen, weil ein Dienst nicht antwortet.')}
        </p>
      ) : !queues.value ? (
        <Loading lines={3} />
      ) : (
        all.length === 0 && (
          <p class="decided">
            <Icon name="done" />
            <b>{t('Nothing needs attention', 'Nichts zu erledigen')}</b>
            {t('Long waits, applications and everything else that needs a decision appear here.', 'Lange Wartezeiten, Bewerbungen und alles andere, was zu entscheiden ist, erscheinen hier.')}
          </p>
        )
      )}
    </Part>
  );
}

function openAlerts(): Decision | undefined {
  const open = alerts.value;
  const first = open.find((alert) => alert.kind === 'SOS') ?? open[0];
  if (!first) return undefined;
  // Partner fleets have no page for alerts.
  const path = isOfHouse() ? '/alerts' : first.trip ? `/trips/${first.trip}` : '/map';
  return { icon: 'alerts', level: 2, title: QUEUE_TEXTS.alerts(open.length), note: titleOf(first), path };
}

function longWaits(city: LiveCity): Decision | undefined {
  const now = shownNow(city);
  const late = waitingTrips(city).filter((trip) => needsAttention(trip, now).level > 0);
  const [longest] = late;
  if (!longest) return undefined;
  const time = roughly((waitedMs(longest, now) ?? 0) / 1000);
  return {
    icon: 'map',
    level: late.some((trip) => needsAttention(trip, now).level === 2) ? 2 : 1,
    title: late.length === 1 ? t('1 rider has a long wait', '1 Fahrgast wartet lange') : t(`${late.length} riders have a long wait`, `${late.length} Fahrgäste warten lange`),
    note: t(`The longest wait is ${time}.`, `Die längste Wartezeit ist ${time}.`),
    path: `/map?trip=${longest.id}`,
  };
}

function counted(): (Decision | false)[] {
  if (!queues.value) return [];
  const { rules_refused, applications, expiring_papers, objections, payouts } = queues.value;
  return [
    rules_refused && {
      icon: 'tariffs',
      level: 2,
      title: t('Rule changes were rejected', 'Geänderte Regeln wurden abgelehnt'),
      note: t('The previous tariffs and rules still apply.', 'Die bisherigen Tarife und Regeln gelten weiter.'),
      path: '/tariffs',
    },
    !!applications && {
      icon: 'drivers',
      level: 0,
      title: QUEUE_TEXTS.applications(applications),
      note: t('Applications, and new documents, vehicles or photos.', 'Bewerbungen und neue Dokumente, Fahrzeuge oder Fotos.'),
      path: '/drivers?show=waiting',
    },
    !!expiring_papers && {
      icon: 'papers',
      level: 1,
      title: QUEUE_TEXTS.papers(expiring_papers),
      note: t('They have expired, or will within 30 days.', 'Sie sind abgelaufen oder laufen binnen 30 Tagen ab.'),
      path: '/drivers?show=expiring',
    },
    !!objections && {
      icon: 'objections',
      level: 0,
      title: QUEUE_TEXTS.objections(objections),
      note: t('Riders or drivers are waiting for your response about a charge.', 'Fahrgäste oder Fahrer warten auf Ihre Antwort zu einer Gebühr.'),
      path: '/objections',
    },
    !!payouts && {
      icon: 'payouts',
      level: 0,
      title: QUEUE_TEXTS.payouts(payouts),
      note: t('Confirm what the bank has paid.', 'Bestätigen Sie, was die Bank gezahlt hat.'),
      path: '/payouts?show=OPEN',
    },
  ];
}

/** What the next payout would be. It reads the accounts of all drivers, so it is loaded only when the page opens. */
function useOwed({ city: { currency } }: LiveCity): Decision | undefined {
  const isAllowed = me.value && isOfHouse() && may('payments:write');
  const { value } = useLoaded(isAllowed ? currency : undefined, (signal) => get('/v1/operator/payout-preview', { query: { currency }, signal }));
  if (!value?.count) return undefined;
  const sum = money(value.total);
  return {
    icon: 'payouts',
    level: 0,
    title: value.count === 1 ? t(`1 driver is owed ${sum}`, `1 Fahrer hat ${sum} Guthaben`) : t(`${value.count} drivers are owed ${sum}`, `${value.count} Fahrer haben ${sum} Guthaben`),
    note: t('A payout gives you a file for your bank.', 'Eine Auszahlung gibt Ihnen eine Datei für Ihre Bank.'),
    path: '/payouts',
  };
}
