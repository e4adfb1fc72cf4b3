/** How long and how far the driver still has to go, along the streets. */
import type { JSX } from 'preact';
import { kilometres, minutes } from '../../../shared/src/locale/local';
import type { Guidance } from '../guidance/guide';

export function WayLeft({ guidance: { drive } }: { guidance: Guidance }): JSX.Element | null {
  if (!drive) return null;
  const { lengthM, durationS } = drive.route;
  const leftM = lengthM - drive.progress.alongM;
  if (leftM <= 0) return null;
  return (
    <strong>
      {minutes((durationS * leftM) / lengthM)}, {kilometres(leftM)}
    </strong>
  );
}
