/**
 * The button with which riders and drivers call for help. A tap opens a sheet with the emergency number and an alert for the office, so
 * nobody calls by mistake. Holding it for a second alerts the office at once. The alert is repeated until the gateway has stored it.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { post } from '../gateway/api';
import { emergencyNumber } from './emergency-number';
import { useModal } from '../page/modal';
import { texts } from '../locale/texts';
import './sos.css';

const t = texts(
  {
    button: 'SOS',
    name: 'SOS: get help',
    hold: 'Keep holding to alert the office',
    title: 'Do you need help?',
    emergency: (number: string) => `Call ${number}`,
    emergencyHint: 'If you are in danger or someone is hurt',
    alert: 'Alert the office',
    alertHint: 'Shares your identity and location',
    fast: 'Faster: hold SOS for a second to alert the office.',
    calling: 'Alerting the office…',
    called: 'The office has received your alert',
    calledHint: 'Your location is shared while this screen is open.',
    offline: 'The office cannot be reached',
    offlineHint: 'Call the emergency number. We will keep trying while this screen is open.',
    close: 'Close',
  },
  {
    button: 'SOS',
    name: 'SOS: Hilfe holen',
    hold: 'Weiter halten, um die Zentrale zu alarmieren',
    title: 'Brauchen Sie Hilfe?',
    emergency: (number) => `${number} anrufen`,
    emergencyHint: 'Bei Gefahr oder wenn jemand verletzt ist',
    alert: 'Zentrale alarmieren',
    alertHint: 'Sendet, wer und wo Sie sind',
    fast: 'Schneller: Halten Sie SOS eine Sekunde, um die Zentrale zu alarmieren.',
    calling: 'Die Zentrale wird alarmiert …',
    called: 'Die Zentrale hat Ihren Alarm',
    calledHint: 'Ihr Standort wird gesendet, solange dieses Fenster offen ist.',
    offline: 'Die Zentrale ist nicht erreichbar',
    offlineHint: 'Rufen Sie den Notruf an. Wir versuchen es weiter, solange dieses Fenster offen ist.',
    close: 'Schließen',
  },
);

const HOLD_MS = 1_000;
const REPEAT_MS = 3_000;
/** The gateway answers within some seconds. Otherwise the connection is lost, which browsers can notice only after minutes. */
const PATIENCE_MS = 10_000;
/** While the dialog is open, the operators get new positions. */
const MOVE_MS = 20_000;

interface Props {
  city: { id: string; country: string | null };
  trip?: string | undefined;
}

type Sheet = 'asking' | 'alerting';

export function SosButton({ city, trip }: Props) {
  const [isHeld, setHeld] = useState(false);
  const [sheet, setSheet] = useState<Sheet>();
  useEffect(() => {
    if (!isHeld) return undefined;
    const timer = setTimeout(() => {
      setHeld(false);
      setSheet('alerting');
      navigator.vibrate?.(200);
    }, HOLD_MS);
    return () => clearTimeout(timer);
  }, [isHeld]);
  const release = () => setHeld(false);
  const tap = () => {
    release();
    // The end of a hold can be a click, too.
    setSheet((before) => before ?? 'asking');
  };
  const isKey = (event: KeyboardEvent) => event.key === ' ' || event.key === 'Enter';
  return (
    <>
      <button
        class="sos"
        data-held={isHeld || undefined}
        aria-label={t().name}
        aria-haspopup="dialog"
        onClick={tap}
        onPointerDown={(event) => setHeld(event.button === 0)}
        onPointerUp={release}
        onPointerLeave={release}
        onPointerCancel={release}
        onContextMenu={(event) => event.preventDefault()}
        onKeyDown={(event) => {
          if (!isKey(event)) return;
          // Enter would click at once, and could not be held.
          event.preventDefault();
          if (!event.repeat) setHeld(true);
        }}
        onKeyUp={(event) => isKey(event) && isHeld && tap()}
        onBlur={release}
      >
        <span>{t().button}</span>
      </button>
      {isHeld && <p class="sos-hint">{t().hold}</p>}
      {sheet && <Help city={city} trip={trip} sheet={sheet} change={setSheet} />}
    </>
  );
}

function Help({ city, trip, sheet, change }: Props & { sheet: Sheet; change: (sheet: Sheet | undefined) => void }) {
  const dialog = useModal();
  const state = useAlert(city.id, trip, sheet === 'alerting');
  // A key that is still held must not press a button of the sheet.
  useEffect(() => dialog.current?.focus(), [dialog, sheet]);
  const number = emergencyNumber(city.country);
  const hint = { asking: t().fast, calling: '', called: t().calledHint, offline: t().offlineHint }[state];
  return (
    <dialog ref={dialog} class="sheet sos-sheet" tabIndex={-1} aria-labelledby="sos-title" data-state={state} onClose={() => change(undefined)}>
      <div class="sheet-content">
        <div aria-live="assertive" aria-atomic="true">
          <h2 id="sos-title">{state === 'asking' ? t().title : t()[state]}</h2>
          <p class="hint">{hint}</p>
        </div>
        <a class="button sos-call" href={`tel:${number}`}>
          {t().emergency(number)} <small>{t().emergencyHint}</small>
        </a>
        {sheet === 'asking' && (
          <button class="sos-alert" onClick={() => change('alerting')}>
            {t().alert} <small>{t().alertHint}</small>
          </button>
        )}
        <button onClick={() => dialog.current?.close()}>{t().close}</button>
      </div>
    </dialog>
  );
}

type Position = { position: { lat: number; lon: number }; accuracy_m: number };

/** Alerts the office as long as it `isWanted`, and returns how far that has come. */
function useAlert(city: string, trip: string | undefined, isWanted: boolean): 'asking' | 'calling' | 'called' | 'offline' {
  const [state, setState] = useState<'calling' | 'called' | 'offline'>('calling');
  const where = useRef<Position>(undefined);
  useEffect(() => {
    if (!isWanted) return undefined;
    let timer = 0;
    let calls = 0;
    let isGone = false;
    const call = async () => {
      const number = ++calls;
      const body = { city, ...(trip && { trip }), ...where.current };
      // Safari 15 has no such signal.
      const wait = await post('/v1/sos', body, { signal: AbortSignal.timeout?.(PATIENCE_MS) }).then(
        ({ stored }) => {
          setState('called');
          return stored ? MOVE_MS : REPEAT_MS;
        },
        () => {
          setState((before) => (before === 'called' ? before : 'offline'));
          return REPEAT_MS;
        },
      );
      // A newer call repeats itself.
      if (!isGone && number === calls) timer = window.setTimeout(call, wait);
    };
    // The first call does not wait for the position. The next one adds it.
    void call();
    const watch = navigator.geolocation?.watchPosition(
      ({ coords }) => {
        const isFirst = !where.current;
        where.current = { position: { lat: coords.latitude, lon: coords.longitude }, accuracy_m: coords.accuracy };
        if (!isFirst) return;
        clearTimeout(timer);
        void call();
      },
      () => undefined,
      { enableHighAccuracy: true },
    );
    return () => {
      isGone = true;
      clearTimeout(timer);
      if (watch !== undefined) navigator.geolocation.clearWatch(watch);
    };
  }, [city, trip, isWanted]);
  return isWanted ? state : 'asking';
}
