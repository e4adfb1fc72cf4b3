/** The next turn, above the map. */
import type { ComponentChildren, JSX } from 'preact';
import { metresBetween } from '../../../shared/src/gateway/cities';
import { texts } from '../../../shared/src/locale/texts';
import { Icon } from '../parts/icon';
import { ARRIVED_M, followingTurn } from './announcements';
import { isUnguided, PARKING_M, type Guidance } from './guide';
import { actionOf, arrived, roundDistance, type Goal } from './instructions';
import { nearestAhead, turnsAhead, type Route } from './route';
import { TurnArrow } from './turn-arrow';
import './banner.css';

const t = texts(
  {
    title: 'Next turn',
    now: 'Now',
    following: 'Then',
    finding: 'Finding the route…',
    rerouting: 'Finding a new route…',
    back: 'Return to the route',
    noNetwork: 'A new route needs the network',
    noRoute: 'No new route found',
    beyond: 'Beyond the map',
    none: 'No route available',
    useOther: 'Tap Navigate for directions',
  },
  {
    title: 'Nächste Abzweigung',
    now: 'Jetzt',
    following: 'Dann',
    finding: 'Route wird gesucht …',
    rerouting: 'Neue Route wird gesucht …',
    back: 'Zurück zur Route',
    noNetwork: 'Eine neue Route braucht Netz',
    noRoute: 'Keine neue Route gefunden',
    beyond: 'Außerhalb der Karte',
    none: 'Keine Route verfügbar',
    useOther: 'Tippen Sie auf Navigation',
  },
);

const NOW_M = 15;
/** A longer line gets smaller letters. */
const LARGE_LETTERS_MAX = 15;
const MEDIUM_LETTERS_MAX = 20;

export function Banner({ guidance }: { guidance: Guidance }): JSX.Element {
  const { leg, drive, failure } = guidance;
  if (isUnguided(guidance)) return <Sign state="unguided" icon={<Icon name="leave" />} line={drive ? t().beyond : t().none} detail={t().useOther} />;
  if (!drive) return <Sign state="finding" icon={<Icon name="route" />} line={t().finding} />;
  const { route, progress } = drive;
  if (progress.state !== 'off') return <NextTurn route={route} alongM={progress.alongM} goal={leg.goal} isOnRoute={progress.state === 'on'} />;
  if (metresBetween(progress.car, route.line.at(-1)!) <= PARKING_M) return <NextTurn route={route} alongM={route.lengthM} goal={leg.goal} isOnRoute />;
  if (!failure) return <Sign state="finding" icon={<Icon name="route" />} line={t().rerouting} />;
  const offM = nearestAhead(route, progress.car, progress.alongM)?.offM ?? 0;
  return <Sign state="off" icon={<Icon name="route" />} distanceM={offM} line={t().back} detail={failure === 'later' ? t().noNetwork : t().noRoute} />;
}

function NextTurn({ route, alongM, goal, isOnRoute }: { route: Route; alongM: number; goal: Goal; isOnRoute: boolean }): JSX.Element {
  const ahead = turnsAhead(route, alongM);
  const turn = ahead[0]!;
  const following = followingTurn(ahead);
  const distanceM = turn.alongM - alongM;
  const arrow = <TurnArrow route={route} turn={turn} />;
  if (turn.kind === 'arrive' && isOnRoute && distanceM <= ARRIVED_M) return <Sign state="arrived" icon={arrow} line={arrived()[goal]} />;
  const words = actionOf(turn, goal);
  const street = turn.kind === 'arrive' ? '' : turn.street;
  return (
    <Sign state="turn" icon={arrow} distanceM={distanceM} line={street || words} detail={street && words} isName={!!street}>
      {following && (
        <p class="turn-following">
          {t().following} <TurnArrow route={route} turn={following} />
          <span class="unseen">{actionOf(following, goal)}</span>
        </p>
      )}
    </Sign>
  );
}

interface SignProps {
  state: 'turn' | 'arrived' | 'finding' | 'off' | 'unguided';
  icon: JSX.Element;
  distanceM?: number;
  line: string;
  detail?: string;
  /** Whether the line is the name of a street, which a browser must not translate. */
  isName?: boolean;
  children?: ComponentChildren;
}

function Sign({ state, icon, distanceM, line, detail, isName = false, children }: SignProps): JSX.Element {
  const size = line.length <= LARGE_LETTERS_MAX ? 'large' : line.length <= MEDIUM_LETTERS_MAX ? 'medium' : 'small';
  return (
    <section class="turn" data-state={state} aria-label={t().title}>
      <div class="turn-where">
        {icon}
        {distanceM !== undefined && <Distance metres={distanceM} />}
      </div>
      {/* Screen readers announce each turn, and not each metre. */}
      <p class="turn-what" aria-live="polite" aria-atomic="true">
        {detail && <span>{detail} </span>}
        <strong data-size={size} translate={!isName}>
          {line}
        </strong>
      </p>
      {children}
    </section>
  );
}

function Distance({ metres }: { metres: number }): JSX.Element {
  const { count, unit } = roundDistance(metres);
  if (metres < NOW_M) return <b>{t().now}</b>;
  return (
    <b>
      {count}&nbsp;<small>{unit}</small>
    </b>
  );
}
