/** Asks the gateway while somebody types: after a short pause, and only for the newest text. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError } from '../../../shared/src/gateway/api';

/** Shorter than the time between two words, and longer than that between two keys. */
const PAUSE_MS = 140;
/** After this time, a part of the search counts as unavailable. */
const PATIENCE_MS = 8_000;

export interface Typed<T> {
  /** While `isBusy`, this is the answer for an earlier text, so that a list does not flicker. */
  value: T | undefined;
  problem: ApiError | undefined;
  isBusy: boolean;
  retry: () => void;
}

/** Loads again when the key has changed. Without a key, there is no answer. `pauseMs` is the time for which the key must stay the same. */
export function useTyped<T>(key: string | undefined, load: (stop: AbortSignal) => Promise<T>, pauseMs = PAUSE_MS): Typed<T> {
  const [answer, setAnswer] = useState<{ to: string; value?: T; problem?: ApiError }>();
  const [tries, setTries] = useState(0);
  const asked = key === undefined ? undefined : `${tries} ${key}`;
  const latestRef = useRef({ load, pauseMs });
  useEffect(() => {
    latestRef.current = { load, pauseMs };
  });
  useEffect(() => {
    if (asked === undefined) {
      setAnswer(undefined);
      return undefined;
    }
    const stop = new AbortController();
    const end = (result: { value?: T; problem?: ApiError }) => {
      if (!stop.signal.aborted) setAnswer({ to: asked, ...result });
      stop.abort();
    };
    const ask = () => latestRef.current.load(stop.signal).then((value) => end({ value }), (problem: ApiError) => end({ problem }));
    const giveUp = () => end({ problem: new ApiError(0, 'OFFLINE', 'The gateway does not answer. Check the connection and try again.') });
    const timers = [setTimeout(() => void ask(), latestRef.current.pauseMs), setTimeout(giveUp, PATIENCE_MS)];
    return () => {
      stop.abort();
      timers.forEach(clearTimeout);
    };
  }, [asked]);
  const isBusy = asked !== undefined && answer?.to !== asked;
  const shown = asked === undefined ? undefined : answer;
  return { value: shown?.value, problem: isBusy ? undefined : shown?.problem, isBusy, retry: () => setTries(tries + 1) };
}
