/** The arrow of a turn. It is drawn with lines on a square of 48 units, for a turn to the right. */
import type { JSX } from 'preact';
import { cityCountry } from '../../../shared/src/locale/units';
import { isRoundabout } from './instructions';
import { angleBetween, bearingAt, type Route, type Turn } from './route';

const PATHS: Record<string, string> = {
  straight: 'M24 43V6M13 17 24 6l11 11',
  'slight right': 'M17 43V30q0-5 3.500-8.500L35 7M21 7h14v14',
  right: 'M11 43V27q0-9 9-9h21M30 7l11 11-11 11',
  'sharp right': 'M12 43V12q0-7 6-2l21 21M39 16v15H24',
  uturn: 'M11 43V17a11 11 0 0 1 22 0v20M23 28l10 10 10-10',
  arrive: 'M24 43S38 30 38 19a14 14 0 0 0-28 0c0 11 14 24 14 24zM24 18v1',
};
/** Where traffic keeps left, a U-turn is to the right. */
const KEEPING_LEFT = 'GB IE IM JE GG MT CY AU NZ JP IN PK BD LK NP TH MY SG ID HK MO ZA NA BW ZW ZM MZ KE TZ UG MU JM TT BB BS GY SR';
/** The direction before a roundabout is taken this far from its entry, where the street has not begun to bend. */
const APPROACH_M = 30;
const ANGLES_DEG: Record<string, number> = { straight: 0, 'slight right': 45, right: 90, 'sharp right': 135, uturn: 180 };

export function TurnArrow({ route, turn }: { route: Route; turn: Turn }): JSX.Element {
  const { kind, modifier } = turn;
  const isMirrored = modifier === 'uturn' ? !KEEPING_LEFT.split(' ').includes(cityCountry.value) : modifier.endsWith('left');
  const path = PATHS[kind === 'arrive' ? kind : modifier.replace('left', 'right')] ?? PATHS['straight'];
  return (
    <svg class="turn-arrow" viewBox="0 0 48 48" aria-hidden="true" fill="none" stroke="currentColor" stroke-width="6" stroke-linecap="round" stroke-linejoin="round">
      {isRoundabout(turn) ? <Roundabout route={route} turn={turn} /> : <path d={path} transform={isMirrored ? 'matrix(-1 0 0 1 48 0)' : undefined} />}
    </svg>
  );
}

/** The ring has the number of the exit, and its arrow points where that exit leads. */
function Roundabout({ route, turn }: { route: Route; turn: Turn }): JSX.Element {
  const angle = exitAngle(route, turn);
  return (
    <g stroke-width="4">
      <circle cx="24" cy="24" r="10" />
      <path d="M24 46V34" />
      {/* The arrow must not cover the entry. */}
      {angle !== undefined && <path d="M24 14V2m-6 5.500L24 2l6 5.500" transform={`rotate(${Math.max(-140, Math.min(140, angle))} 24 24)`} />}
      <text x="24" y="28.500" fill="currentColor" stroke="none" font-size="13" font-weight="700" text-anchor="middle">
        {turn.exit}
      </text>
    </g>
  );
}

/** Positive to the right. A small roundabout is one turn, whose modifier is the direction of its exit. */
function exitAngle(route: Route, { kind, modifier, alongM }: Turn): number | undefined {
  if (kind === 'roundabout turn') return (ANGLES_DEG[modifier.replace('left', 'right')] ?? 0) * (modifier.endsWith('right') ? 1 : -1);
  const exit = route.turns.find((one) => one.kind.startsWith('exit ') && one.alongM >= alongM);
  return exit && angleBetween(bearingAt(route, alongM - APPROACH_M), bearingAt(route, exit.alongM + APPROACH_M / 3));
}
