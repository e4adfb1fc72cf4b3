/** Shows a past time of the city on the same map as the present. The time is in the address. */
import { effect, untracked } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { ApiError, get } from '../../../shared/src/gateway/api';
import type { LiveCity } from '../live/feed';
import { MapPage } from '../live/page';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import { GoBack, ReplayBar } from './bar';
import { BACK_MIN, RATES, Replay } from './player';
import './replay.css';

/** How often the time is written to the address while the replay runs. */
const ADDRESS_MS = 2_000;
/** Pause before a recording that is empty or out of reach is loaded again. */
const RETRY_MS = 5_000;

/** `2008-05-30T17:05:00Z` */
function written(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}

function timeIn(name: string): number | undefined {
  const time = Date.parse(query.peek().get(name) ?? '');
  return Number.isNaN(time) ? undefined : time;
}

export function ReplayPage({ city }: { city: LiveCity }) {
  const [replay, setReplay] = useState<Replay>();
  const [message, setMessage] = useState(t('Loading the recording…', 'Die Aufzeichnung wird geladen…'));
  useEffect(() => {
    const stop = new AbortController();
    let timer = 0;
    const load = () =>
      get('/v1/operator/recording', { query: { city: city.city.id }, signal: stop.signal }).then(
        ({ is_on, parts }) => {
          if (parts.length === 0) {
            setMessage(is_on ? t('No recording yet. The first minutes will appear shortly.', 'Noch ist nichts aufgezeichnet. Die ersten Minuten erscheinen bald.') : t('Recording is off on this gateway: set recording.dir.', 'Dieses Gateway zeichnet nichts auf: Setzen Sie recording.dir.'));
            if (is_on) timer = window.setTimeout(load, RETRY_MS);
            return;
          }
          const made = new Replay(city.city, parts);
          const rate = Number(query.peek().get('rate'));
          if ((RATES as readonly number[]).includes(rate)) made.rate.value = rate;
          made.until = timeIn('until') ?? Infinity;
          void made.seek(timeIn('time') ?? made.lastMinutes(BACK_MIN[0]));
          setReplay(made);
        },
        (error: ApiError) => {
          if (stop.signal.aborted) return;
          setMessage(problemText(error));
          timer = window.setTimeout(load, RETRY_MS);
        },
      );
    void load();
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [city]);
  useEffect(() => {
    if (!replay) return undefined;
    const stop = replay.watch();
    let written_at = 0;
    const stopWriting = effect(() => {
      const [at, isPlaying, rate] = [replay.at.value, replay.isPlaying.value, replay.rate.value];
      if (at === 0 || (isPlaying && performance.now() - written_at < ADDRESS_MS)) return;
      written_at = performance.now();
      setQuery({ time: written(at), rate: String(rate) }, true);
    });
    // `back=10` plays the last ten minutes, also when the page is open already.
    const stopGoingBack = effect(() => {
      const minutes = Number(query.value.get('back'));
      if (!(minutes > 0)) return;
      setQuery({ back: undefined }, true);
      untracked(() => void replay.playLast(minutes));
    });
    return () => {
      stopGoingBack();
      stopWriting();
      stop();
    };
  }, [replay]);
  if (!replay) {
    return (
      <main class="page message">
        <h1>{t('Replay', 'Rückblick')}</h1>
        <p role="status">{message}</p>
        <a class="button" href="/console/map">
          {t('Live map', 'Zur Karte')}
        </a>
      </main>
    );
  }
  return (
    <MapPage city={replay} title={t(`Replay of ${city.city.name}`, `Rückblick auf ${city.city.name}`)} besideLegend={<GoBack replay={replay} />}>
      <ReplayBar replay={replay} />
    </MapPage>
  );
}
