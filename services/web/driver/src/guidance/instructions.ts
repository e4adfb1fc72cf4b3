/** The words for a turn, on the screen and spoken. */
import { locale, texts } from '../../../shared/src/locale/texts';
import { distanceUnit } from '../../../shared/src/locale/units';
import type { Announcement } from './announcements';
import type { Turn } from './route';

/** Where a leg of a trip ends. */
export type Goal = 'pickup' | 'stop' | 'destination';

const sides: () => Record<string, string> = texts(
  {
    left: 'Turn left',
    right: 'Turn right',
    'slight left': 'Bear left',
    'slight right': 'Bear right',
    'sharp left': 'Turn sharp left',
    'sharp right': 'Turn sharp right',
    straight: 'Go straight',
    uturn: 'Make a U-turn',
  },
  {
    left: 'Links abbiegen',
    right: 'Rechts abbiegen',
    'slight left': 'Halb links abbiegen',
    'slight right': 'Halb rechts abbiegen',
    'sharp left': 'Scharf links abbiegen',
    'sharp right': 'Scharf rechts abbiegen',
    straight: 'Geradeaus fahren',
    uturn: 'Wenden',
  },
);

const t = texts(
  {
    keep: (isLeft: boolean) => (isLeft ? 'Keep left' : 'Keep right'),
    onRamp: (isLeft: boolean) => (isLeft ? 'Take the ramp on the left' : 'Take the ramp on the right'),
    offRamp: (isLeft: boolean) => (isLeft ? 'Take the exit on the left' : 'Take the exit on the right'),
    merge: 'Merge',
    enter: 'Enter the roundabout',
    exit: (exit: number) => `Take exit ${exit}`,
    leave: 'Exit the roundabout',
    atRoundabout: (action: string) => `At the roundabout, ${action}`,
    onto: (action: string, street: string) => `${action} onto ${street}`,
    followed: (first: string, second: string) => `${first}, then ${second}`,
    m: (count: string, action: string) => `In ${count} metres, ${action}`,
    ft: (count: string, action: string) => `In ${count} feet, ${action}`,
    km: (count: string, action: string) => (count === '1' ? `In one kilometre, ${action}` : `In ${count} kilometres, ${action}`),
    mi: (count: string, action: string) => (count === '1' ? `In one mile, ${action}` : `In ${count} miles, ${action}`),
  },
  {
    keep: (isLeft) => (isLeft ? 'Links halten' : 'Rechts halten'),
    onRamp: (isLeft) => (isLeft ? 'Links auffahren' : 'Rechts auffahren'),
    offRamp: (isLeft) => (isLeft ? 'Links abfahren' : 'Rechts abfahren'),
    merge: 'Einfädeln',
    enter: 'In den Kreisverkehr fahren',
    exit: (exit) => `Die ${exit}. Ausfahrt nehmen`,
    leave: 'Den Kreisverkehr verlassen',
    atRoundabout: (action) => `Im Kreisverkehr ${action}`,
    onto: (action, street) => `${action} auf ${street}`,
    followed: (first, second) => `${first}, dann ${second}`,
    m: (count, action) => `In ${count} Metern ${action}`,
    ft: (count, action) => `In ${count} Fuß ${action}`,
    km: (count, action) => (count === '1' ? `In einem Kilometer ${action}` : `In ${count} Kilometern ${action}`),
    mi: (count, action) => (count === '1' ? `In einer Meile ${action}` : `In ${count} Meilen ${action}`),
  },
);

const arriving = texts(
  { pickup: 'Arrive at the pickup', stop: 'Arrive at the stop', destination: 'Arrive at the destination' },
  { pickup: 'Am Abholort halten', stop: 'Am Zwischenhalt halten', destination: 'Am Ziel halten' },
);

export const arrived = texts(
  { pickup: 'You have reached the pickup', stop: 'You have reached the stop', destination: 'You have reached the destination' },
  { pickup: 'Abholort erreicht', stop: 'Zwischenhalt erreicht', destination: 'Ziel erreicht' },
);

const FOOT_M = 0.3048;

export function isRoundabout({ kind }: Turn): boolean {
  return kind === 'roundabout' || kind === 'rotary' || kind === 'roundabout turn';
}

/** What to do, without the street. */
export function actionOf(turn: Turn, goal: Goal): string {
  const { kind, modifier, exit } = turn;
  const isLeft = modifier.endsWith('left');
  const hasSide = isLeft || modifier.endsWith('right');
  if (kind === 'arrive') return arriving()[goal];
  if (isRoundabout(turn)) return exit ? t().exit(exit) : t().enter;
  if (kind.startsWith('exit ')) return t().leave;
  if (kind === 'merge') return t().merge;
  if (kind === 'fork' && hasSide) return t().keep(isLeft);
  if (kind === 'on ramp' && hasSide) return t().onRamp(isLeft);
  if (kind === 'off ramp' && hasSide) return t().offRamp(isLeft);
  return sides()[modifier] ?? sides()['straight']!;
}

/** A distance in steps that a driver can take in at a glance. */
export function roundDistance(metres: number): { count: string; unit: 'm' | 'ft' | 'km' | 'mi' } {
  const long = distanceUnit();
  const isMetric = long.symbol === 'km';
  const short = isMetric ? metres : metres / FOOT_M;
  const step = isMetric && short < 100 ? 10 : isMetric || short < 500 ? 50 : 100;
  const rounded = Math.max(step, Math.round(short / step) * step);
  if (rounded < 1000) return { count: String(rounded), unit: isMetric ? 'm' : 'ft' };
  const count = metres / long.metres;
  return { count: count.toLocaleString(locale(), { maximumFractionDigits: count < 10 ? 1 : 0 }), unit: long.symbol };
}

export function sentence({ turn, stage, distanceM, following }: Announcement, goal: Goal): string {
  if (stage === 'now' && turn.kind === 'arrive') return arrived()[goal];
  const first = turn.street && turn.kind !== 'arrive' ? t().onto(spokenAction(turn, goal), turn.street) : spokenAction(turn, goal);
  const whole = following ? t().followed(first, inSentence(spokenAction(following, goal))) : first;
  if (stage === 'now') return whole;
  const { count, unit } = roundDistance(distanceM);
  return t()[unit](count, inSentence(whole));
}

/** The screen has an icon for the roundabout. */
function spokenAction(turn: Turn, goal: Goal): string {
  const words = actionOf(turn, goal);
  return isRoundabout(turn) && turn.exit ? t().atRoundabout(inSentence(words)) : words;
}

function inSentence(words: string): string {
  return words.charAt(0).toLocaleLowerCase(locale()) + words.slice(1);
}
