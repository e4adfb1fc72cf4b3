/** Where the phone is. */
import { signal } from '@preact/signals';
import { texts } from '../../../shared/src/locale/texts';
import { positionTime } from './position-time';

const t = texts({ unknown: 'Your location is not known yet. Wait a moment.' }, { unknown: 'Ihr Standort ist noch nicht bekannt. Warten Sie einen Moment.' });

export interface Position {
  lat: number;
  lon: number;
  /** By the phone's clock, milliseconds since 1970. */
  at: number;
  accuracy_m: number;
  heading_deg: number | null;
  speed_cm_s: number | null;
}

/** `waiting` until the phone has found its position. */
export type PositionState = 'off' | 'waiting' | 'found' | 'denied' | 'missing';

const OPTIONS: PositionOptions = { enableHighAccuracy: true, maximumAge: 2_000, timeout: 20_000 };
/** A phone that does not move may report nothing, so it is asked after this time. */
const ASKED_AFTER_MS = 3_500;

export const position = signal<Position | undefined>(undefined);
export const positionState = signal<PositionState>('off');

let watch: number | undefined;
let isAsked = false;

export function watchPosition(): void {
  if (watch !== undefined) return;
  if (positionState.value !== 'found') positionState.value = 'waiting';
  watch = navigator.geolocation.watchPosition(found, failed, OPTIONS);
}

export function forgetPosition(): void {
  if (watch !== undefined) navigator.geolocation.clearWatch(watch);
  watch = undefined;
  position.value = undefined;
  positionState.value = 'off';
}

/** Asks for a new position if the last one is old. The answer comes later. */
export function refreshPosition(): void {
  if (isAsked || watch === undefined || (position.value && Date.now() - position.value.at < ASKED_AFTER_MS)) return;
  isAsked = true;
  const done = <T>(handle: (result: T) => void) => (result: T) => {
    isAsked = false;
    if (watch !== undefined) handle(result);
  };
  navigator.geolocation.getCurrentPosition(done(found), done(failed), OPTIONS);
}

function found({ coords, timestamp }: GeolocationPosition): void {
  const now = Date.now();
  const at = positionTime(timestamp, now);
  const last = position.value?.at ?? 0;
  // The last time is in the future after the phone's clock was set back.
  if (at < last && last <= now) return;
  position.value = {
    lat: coords.latitude,
    lon: coords.longitude,
    at,
    accuracy_m: coords.accuracy,
    heading_deg: coords.heading,
    speed_cm_s: coords.speed === null ? null : coords.speed * 100,
  };
  positionState.value = 'found';
}

function failed(error: GeolocationPositionError): void {
  if (error.code === error.PERMISSION_DENIED) positionState.value = 'denied';
  // One missed position is no problem while the last one is recent.
  else if (!position.value || Date.now() - position.value.at > 30_000) positionState.value = 'missing';
}

/** The position for a step that needs one. Without one, the error tells the driver to wait. */
export function currentPosition(): Position {
  const at = position.peek();
  if (!at) throw new Error(t().unknown);
  return at;
}
