/** Keeps the car that a caller was told: no exchange between drivers takes the trip from it afterwards. */
import { useState } from 'preact/hooks';
import { post } from '../../../../shared/src/gateway/api';
import { persistently } from '../../../../shared/src/gateway/persistent';
import { may } from '../../people/fleets/me';
import { say } from '../../parts/notice';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';

export const KEPT = t('Driver locked', 'Wagen festgelegt');

export const keepCar = (trip: string, driver: string) => persistently(() => post('/v1/operator/trips/{id}/keep', { driver }, { id: trip }));

/** Another driver needs another `key`. */
export function KeepCar({ trip, driver, isKept = false }: { trip: string; driver: string; isKept?: boolean }) {
  const [state, setState] = useState<'busy' | 'kept'>();
  if (isKept || state === 'kept') return <span role="status">{KEPT}</span>;
  if (!may('trips:write')) return null;
  const keep = () => {
    setState('busy');
    keepCar(trip, driver).then(
      () => setState('kept'),
      (error: unknown) => {
        setState(undefined);
        say(problemText(error));
      },
    );
  };
  return (
    <button type="button" disabled={state === 'busy'} onClick={keep} title={t('Use this before you read the plate to the caller. The trip is then never swapped to another car.', 'Drücken Sie das, bevor Sie dem Anrufer das Kennzeichen nennen. Dann wird die Fahrt nicht mehr getauscht.')}>
      {t('Lock driver', 'Wagen festlegen')}
    </button>
  );
}
