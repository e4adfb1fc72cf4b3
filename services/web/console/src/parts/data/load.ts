/** Loads data for a component. A request that fails is repeated, and data that cannot be renewed shows its age. */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import type { ApiError } from '../../../../shared/src/gateway/api';
import { PartAge, whenBack } from '../../../../shared/src/gateway/freshness';

export interface Loaded<T> {
  /** The newest answer. It stays while another one is loaded. */
  value: T | undefined;
  /** Why the last request has failed. */
  problem: ApiError | undefined;
  reload: () => void;
}

/** The pause before a request is repeated that the gateway or a service did not answer. */
const RETRY_MS = 5_000;

/** Loads when the component appears, and again when the key has changed. Without a key it waits. */
export function useLoaded<T>(key: string | undefined, load: (stop: AbortSignal) => Promise<T>): Loaded<T> {
  const [value, setValue] = useState<T>();
  const [problem, setProblem] = useState<ApiError>();
  const [reloads, setReloads] = useState(0);
  const [age] = useState(() => new PartAge());
  const reload = useCallback(() => setReloads((count) => count + 1), []);
  const loadRef = useRef(load);
  useEffect(() => {
    loadRef.current = load;
  });
  useEffect(() => () => age.forget(), [age, key]);
  useEffect(() => {
    if (key === undefined) return undefined;
    const stop = new AbortController();
    const stopWaiting = whenBack(reload);
    let retry: ReturnType<typeof setTimeout> | undefined;
    const answered = () => {
      age.answered();
      stopWaiting();
    };
    age.asked();
    loadRef.current(stop.signal).then(
      (answer) => {
        if (stop.signal.aborted) return;
        answered();
        setValue(() => answer);
        setProblem(undefined);
      },
      (error: ApiError) => {
        if (stop.signal.aborted) return;
        setProblem(error);
        if (error.isOpen) retry = setTimeout(reload, RETRY_MS);
        else answered();
      },
    );
    return () => {
      stop.abort();
      stopWaiting();
      clearTimeout(retry);
    };
  }, [key, reloads, age, reload]);
  return { value, problem, reload };
}

/** Like `useLoaded`, and loads again this long after each answer while the page is visible. */
export function usePolled<T>(key: string | undefined, load: (stop: AbortSignal) => Promise<T>, everyMs: number): Loaded<T> {
  // Each answer is a new object, also if it equals the last one.
  const { value, problem, reload } = useLoaded(key, async (stop) => ({ answer: await load(stop) }));
  useEffect(() => {
    if (value === undefined && !problem) return undefined;
    const again = () => !document.hidden && reload();
    const timer = setTimeout(again, everyMs);
    document.addEventListener('visibilitychange', again);
    return () => {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', again);
    };
  }, [value, problem, reload, everyMs]);
  return { value: value?.answer, problem, reload };
}
