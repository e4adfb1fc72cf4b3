/** Moves the pickup of a running trip by a short distance, with the map below a pin. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ApiError, post } from '../../../shared/src/gateway/api';
import { metresBetween, type City, type Place } from '../../../shared/src/gateway/cities';
import { persistently } from '../../../shared/src/gateway/persistent';
import { problemText } from '../../../shared/src/locale/problems';
import { texts } from '../../../shared/src/locale/texts';
import { open } from '../../../shared/src/page/address';
import { Screen } from '../../../shared/src/page/screen';
import { apply, type Trip } from './rides';

const t = texts(
  {
    title: 'Adjust pickup',
    hint: 'Move the map. Your driver and the price stay.',
    far: 'That is too far from your pickup. Choose a closer point, or cancel and order again.',
    fixed: 'The pickup cannot be moved again. Send your driver a message.',
    use: 'Pick me up here',
    keep: 'Keep the pickup',
  },
  {
    title: 'Abholort anpassen',
    hint: 'Verschieben Sie die Karte. Fahrer und Preis bleiben.',
    far: 'Das ist zu weit vom Abholort. Wählen Sie einen näheren Punkt, oder stornieren Sie und bestellen Sie neu.',
    fixed: 'Der Abholort lässt sich nicht noch einmal ändern. Schreiben Sie Ihrem Fahrer.',
    use: 'Hier abholen',
    keep: 'Abholort behalten',
  },
);

/** The limit of the gateway. */
const CORRECTION_MAX_M = 250;

export function CorrectPickup({ city, trip: { id, pickup_place: chosen }, pickup }: { city: City; trip: Trip; pickup: Place }): JSX.Element {
  const [show] = useState([pickup]);
  const [at, setAt] = useState(pickup);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const metres = metresBetween(pickup, at);
  const save = async (): Promise<void> => {
    setBusy(true);
    try {
      apply(await persistently(() => post('/v1/trips/{id}/pickup', { pickup: { lat: at.lat, lon: at.lon }, pickup_place: { note: chosen?.note ?? null } }, { id })));
      open('/ride/');
    } catch (error) {
      setProblem(error instanceof ApiError && error.reason === 'PICKUP_FIXED' ? t().fixed : problemText(error));
      setBusy(false);
    }
  };
  return (
    <Screen label={t().title} map={{ city, marks: [], show, choose: setAt }}>
      <h1>{t().title}</h1>
      <p role="status">{metres > CORRECTION_MAX_M ? t().far : t().hint}</p>
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy || metres < 1 || metres > CORRECTION_MAX_M} onClick={() => void save()}>
        {t().use}
      </button>
      <a class="button" href="/ride/">
        {t().keep}
      </a>
    </Screen>
  );
}
