/** Speaks with the browser's own voices, unless the driver has muted it. */
import { signal } from '@preact/signals';
import { locale } from '../../../shared/src/locale/texts';

const KEY = 'hexcab.muted';

export const canSpeak = !!globalThis.speechSynthesis && !!globalThis.SpeechSynthesisUtterance;
export const isMuted = signal(!!localStorage.getItem(KEY));
/** Browsers speak only after a tap, so a page that was loaded again is silent at first. */
export const needsTap = signal(false);

export function setMuted(muted: boolean): void {
  if (muted) localStorage.setItem(KEY, '1');
  else localStorage.removeItem(KEY);
  isMuted.value = muted;
  needsTap.value = false;
  if (muted) stopSpeaking();
}

/** A sentence waits for the one before. */
export function speak(text: string): void {
  if (!canSpeak || isMuted.peek()) return;
  const utterance = new SpeechSynthesisUtterance(text);
  utterance.lang = locale();
  const voice = localVoice(utterance.lang);
  if (voice) utterance.voice = voice;
  // oxlint-disable-next-line unicorn/prefer-add-event-listener -- An utterance has one owner.
  utterance.onerror = ({ error }) => {
    if (error === 'not-allowed') needsTap.value = true;
  };
  speechSynthesis.speak(utterance);
}

export function stopSpeaking(): void {
  if (canSpeak) speechSynthesis.cancel();
}

/** Safari speaks later only if the page has once spoken during a tap. */
export function allowSpeech(): void {
  if (canSpeak) speechSynthesis.speak(new SpeechSynthesisUtterance(''));
  needsTap.value = false;
}

/** Other voices need the network, and send the street names to the maker of the browser. */
function localVoice(tag: string): SpeechSynthesisVoice | undefined {
  const local = speechSynthesis.getVoices().filter((voice) => voice.localService);
  const speaking = (prefix: string): SpeechSynthesisVoice[] => local.filter((voice) => voice.lang.replace('_', '-').startsWith(prefix));
  const [exact] = speaking(tag);
  const any = speaking(tag.replace(/-.*/, ''));
  return any.find((voice) => voice.default) ?? exact ?? any[0];
}
