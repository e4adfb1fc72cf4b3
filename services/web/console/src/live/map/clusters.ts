/** Joins marks that would overlap on the screen. */

export interface Spot {
  x: number;
  y: number;
}

/** The room that the mark of a cluster needs, in pixels at the usual size of texts. */
const ROOM = { x: 84, y: 30 };

/**
 * Each spot joins the first cluster that it would touch, and a cluster stands at its first spot. So with the longest wait first, a
 * cluster shows its longest wait at the right place. Spots that would need more than `most` clusters are left out.
 */
export function clusters<T extends Spot>(spots: readonly T[], most: number, textScale = 1): [T, ...T[]][] {
  const found: [T, ...T[]][] = [];
  for (const spot of spots) {
    const near = found.find(([first]) => Math.abs(first.x - spot.x) < ROOM.x * textScale && Math.abs(first.y - spot.y) < ROOM.y * textScale);
    if (near) near.push(spot);
    else if (found.length < most) found.push([spot]);
  }
  return found;
}
