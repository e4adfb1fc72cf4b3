/** Lets a driver go offline when their trip ends, so that no request comes in between. */
import type { JSX } from 'preact';
import { texts } from '../../../shared/src/locale/texts';
import type { Shift } from '../shift/shift';

const t = texts({ choice: 'Go offline after this ride' }, { choice: 'Nach dieser Fahrt offline gehen' });

export function LastRide({ shift }: { shift: Shift }): JSX.Element {
  return (
    <label class="check">
      <input type="checkbox" checked={!shift.isOnline.value} onChange={(event) => void shift.setOnline(!event.currentTarget.checked)} />
      {t().choice}
    </label>
  );
}
