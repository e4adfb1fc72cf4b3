/** Draws the city's H3 cells, each with its surge multiplier. It is plain SVG, so it needs neither a map nor WebGL. */
import type { JSX } from 'preact';
import { decimal, t } from '../locale/language';
import type { LiveCity, SurgeArea } from '../live/feed';

type Ring = readonly (readonly number[])[];
type Point = [x: number, y: number];

const METRES_PER_DEGREE = 111_320;
const BASIS_POINTS = 10_000;
/** From this multiplier on, a cell has the strongest colour. */
const STRONGEST = 2.5;

/** The corners of a ring in metres east and south of the city's north-west corner. */
function project(ring: Ring, [west = 0, , , north = 0]: readonly number[]): Point[] {
  const narrowing = Math.cos((north * Math.PI) / 180);
  // The first corner is there twice.
  return ring.slice(1).map(([lon = 0, lat = 0]) => [Math.round((lon - west) * narrowing * METRES_PER_DEGREE), Math.round((north - lat) * METRES_PER_DEGREE)]);
}

function viewBox(points: readonly Point[]): string {
  const xs = points.map(([x]) => x);
  const ys = points.map(([, y]) => y);
  const left = Math.min(...xs);
  const top = Math.min(...ys);
  return `${left} ${top} ${Math.max(...xs) - left} ${Math.max(...ys) - top}`;
}

export function SurgeCells({ city }: { city: LiveCity }): JSX.Element {
  void city.version.value;
  const { area, cells } = city.city;
  const outlines = cells.map(({ ring }) => project(ring, area));
  const corners = [...outlines.flat(), ...city.surge.flatMap(({ ring }) => project(ring, area))];
  const highest = decimal(Math.max(BASIS_POINTS, ...city.surge.map((cell) => cell.surge_bp)) / BASIS_POINTS);
  const count = city.surge.length;
  const summary = count === 0 ? t('No surge anywhere.', 'Überall gelten die üblichen Preise.') : t(`Cells with surge: ${count}, up to ${highest}×`, `Zellen mit höheren Preisen: ${count}, bis zu ${highest}×`);
  return (
    <figure class="surge-cells">
      {corners.length > 0 && (
        <svg viewBox={viewBox(corners)} aria-hidden="true">
          {outlines.map((points) => (
            <polygon key={points.join()} points={points.join(' ')} />
          ))}
          {city.surge.map((cell) => (
            <SurgingCell key={cell.cell} cell={cell} points={project(cell.ring, area)} />
          ))}
        </svg>
      )}
      <figcaption class="hint">{summary}</figcaption>
    </figure>
  );
}

function SurgingCell({ cell, points }: { cell: SurgeArea; points: readonly Point[] }): JSX.Element {
  const multiplier = cell.surge_bp / BASIS_POINTS;
  const strength = Math.min(Math.abs(multiplier - 1) / (STRONGEST - 1), 1);
  const mean = (axis: 0 | 1): number => points.reduce((sum, point) => sum + point[axis], 0) / points.length;
  return (
    <g>
      <title>{cell.cell}</title>
      <polygon class="surging" points={points.join(' ')} fill-opacity={0.2 + 0.6 * strength} />
      <text x={mean(0)} y={mean(1)}>
        {decimal(multiplier)}
      </text>
    </g>
  );
}
