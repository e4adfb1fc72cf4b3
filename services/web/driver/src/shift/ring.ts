/**
 * Rings for an offer: a sound that is made here, so that it needs no file, and vibration. Browsers allow sound only after the
 * person has touched the page, so `allowSound` is called when they go online.
 */
import { signal } from '@preact/signals';

const REPEATED_MS = 1600;
/** Two rising notes: pitch in hertz, beginning and length in seconds. */
const NOTES = [
  [740, 0, 0.22],
  [988, 0.26, 0.22],
  [740, 0.62, 0.22],
  [988, 0.88, 0.34],
] as const;
const VIBRATION_MS = [350, 120, 350];

let context: AudioContext | undefined;
let timer = 0;

/** Whether the browser plays sounds. */
export const hasSound = signal(false);

/** Call this when the person has touched the page. */
export function allowSound(): void {
  context ??= new AudioContext();
  const { audioSession } = navigator as Navigator & { audioSession?: { type: string } };
  // Otherwise an iPhone makes no sound while its ring switch is off.
  if (audioSession) audioSession.type = 'playback';
  const opened = context;
  void opened.resume().then(() => {
    hasSound.value = opened.state === 'running';
  });
}

/** Rings until `stopRinging`. */
export function startRinging(): void {
  if (timer) return;
  ringOnce();
  timer = window.setInterval(ringOnce, REPEATED_MS);
}

export function stopRinging(): void {
  if (!timer) return;
  clearInterval(timer);
  timer = 0;
  vibrate(0);
}

/** Like sound, this is only possible after a touch. */
function vibrate(pattern: number | number[]): void {
  if ('vibrate' in navigator && navigator.userActivation?.hasBeenActive) navigator.vibrate(pattern);
}

export function ringOnce(): void {
  vibrate(VIBRATION_MS);
  if (!context || context.state !== 'running') return;
  for (const [pitch, after, length] of NOTES) play(context, pitch, context.currentTime + after, length);
}

function play(audio: AudioContext, pitch: number, at: number, length: number): void {
  const [tone, volume] = [audio.createOscillator(), audio.createGain()];
  tone.type = 'triangle';
  tone.frequency.value = pitch;
  // Without a soft beginning and end, each note clicks.
  volume.gain.setValueAtTime(0, at);
  volume.gain.linearRampToValueAtTime(0.8, at + 0.02);
  volume.gain.setValueAtTime(0.8, at + length - 0.05);
  volume.gain.linearRampToValueAtTime(0, at + length);
  tone.connect(volume).connect(audio.destination);
  tone.start(at);
  tone.stop(at + length);
}
