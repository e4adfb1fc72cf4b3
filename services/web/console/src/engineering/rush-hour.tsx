/** Starts and stops a simulated rush hour. Only a test city has one; elsewhere this shows nothing. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { askTestCity } from '../../../shared/src/gateway/visit';
import { t } from '../locale/language';

interface Simulation {
  state: 'stopped' | 'running' | 'failed';
  /** The number of drivers. */
  count: number;
}

const REFRESH_MS = 2_000;

export function RushHour(): JSX.Element | null {
  const [simulation, setSimulation] = useState<Simulation>();
  const isRunning = simulation?.state === 'running';
  useEffect(() => {
    const refresh = (): void => void askTestCity<Simulation>('/v1/rush-hour').then((response) => response && setSimulation(response));
    refresh();
    const timer = isRunning ? setInterval(refresh, REFRESH_MS) : undefined;
    return () => clearInterval(timer);
  }, [isRunning]);
  if (!simulation) return null;
  const { state, count } = simulation;
  const toggle = async (): Promise<void> => {
    const response = await askTestCity<Simulation>(`/v1/rush-hour/${isRunning ? 'stop' : 'start'}`, 'POST');
    setSimulation(response ?? { count, state: 'failed' });
  };
  return (
    <div class="rush-hour">
      <button class={isRunning ? undefined : 'main'} onClick={() => void toggle()}>
        {isRunning ? t('Stop the rush hour', 'Stoßzeit beenden') : t('Start a rush hour', 'Stoßzeit starten')}
      </button>
      {state === 'failed' ? (
        <p role="alert">{t('The simulation failed. See logs/rush-hour.log in the city directory.', 'Die Simulation ist fehlgeschlagen. Der Grund steht in logs/rush-hour.log der Stadt.')}</p>
      ) : (
        <p class="hint">{t(`Simulates more riders than ${count} drivers can serve. Surge begins within three minutes.`, `Simuliert mehr Fahrgäste, als ${count} Fahrer bedienen können. Binnen drei Minuten steigen die Preise.`)}</p>
      )}
    </div>
  );
}
