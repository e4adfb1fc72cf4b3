/** What only a test city offers: signing in without an account, and simulated drivers. In the city of a fleet, these show nothing. */
import { useEffect, useState } from 'preact/hooks';
import { askTestCity, testCity } from '../../../shared/src/gateway/visit';
import { t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import './test-city.css';

interface Drivers {
  state: 'stopped' | 'running' | 'failed';
  count: number;
}

const REFRESH_MS = 2_000;

export function TestSignIn() {
  const server = useLoaded('test city', testCity).value;
  if (!server) return null;
  return (
    <div class="test-city test-sign-in">
      <p>{t('This is a test city. No account is needed.', 'Dies ist eine Teststadt. Sie brauchen kein Konto.')}</p>
      <a class="button main" href={`${server}/console`}>
        {t('Open the console', 'Konsole öffnen')}
      </a>
    </div>
  );
}

/** For a map without drivers. */
export function StartDrivers() {
  const [drivers, setDrivers] = useState<Drivers>();
  const isRunning = drivers?.state === 'running';
  useEffect(() => {
    const refresh = () => void askTestCity<Drivers>('/v1/drivers').then((answer) => answer && setDrivers(answer));
    refresh();
    const timer = isRunning ? setInterval(refresh, REFRESH_MS) : undefined;
    return () => clearInterval(timer);
  }, [isRunning]);
  if (!drivers) return null;
  const { state, count } = drivers;
  const start = async () => setDrivers((await askTestCity<Drivers>('/v1/drivers/start', 'POST')) ?? { count, state: 'failed' });
  return (
    <div class="test-city">
      <button class="main" disabled={isRunning} onClick={() => void start()}>
        {isRunning ? t('The drivers are starting…', 'Die Fahrer starten …') : t('Start some drivers', 'Einige Fahrer starten')}
      </button>
      {state === 'failed' ? (
        <p role="alert">{t('The drivers could not start. See logs/drivers.log in the city directory.', 'Die Fahrer konnten nicht starten. Der Grund steht in logs/drivers.log der Stadt.')}</p>
      ) : (
        <p class="hint">{t(`In this test city, ${count} simulated drivers take the rides that you order.`, `In dieser Teststadt übernehmen ${count} simulierte Fahrer Ihre Bestellungen.`)}</p>
      )}
    </div>
  );
}
