/** Runs what a button does: once at a time, and with a text if it fails. */
import { useState } from 'preact/hooks';
import { driverProblem } from '../problems';

export interface Action {
  isBusy: boolean;
  problem: string | undefined;
  run: (action: () => Promise<unknown>) => void;
}

export function useAction(): Action {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string>();
  const run = (action: () => Promise<unknown>) => {
    setBusy(true);
    setProblem(undefined);
    action()
      .catch((error: unknown) => setProblem(driverProblem(error)))
      .finally(() => setBusy(false));
  };
  return { isBusy, problem, run };
}
