/** Controls a replay: play, speed, the day, and a bar for the time that shows how many riders waited. */
import { useEffect } from 'preact/hooks';
import { clockTime } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { isShortcut } from '../frame/shortcuts';
import { dayAt, type Day } from './days';
import { BACK_MIN, RATES, type Replay } from './player';

const STEP_S = 10;
const JUMP_MS = 60_000;

const keyFor = (minutes: number) => String(minutes).charAt(0);

export function ReplayBar({ replay }: { replay: Replay }) {
  const days = replay.days.value;
  const zone = replay.city.time_zone;
  const at = replay.at.value;
  const day = dayAt(days, at);
  const isPlaying = replay.isPlaying.value;
  const toggle = () => (isPlaying ? replay.pause() : replay.play());
  useEffect(() => {
    // The space bar plays and pauses, unless it presses a button, chooses from a list or writes a space.
    const onKey = (event: KeyboardEvent) => {
      const target = event.target as HTMLElement;
      const isFree = !target.closest('button, a, select, summary, textarea, dialog, input:not([type="range"])');
      if (event.key !== ' ' || !isFree) return;
      event.preventDefault();
      if (replay.isPlaying.value) replay.pause();
      else replay.play();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [replay]);
  if (!day) return null;
  const jump = (by: number) => () => void replay.seek(replay.now() + by);
  return (
    <section class="replay-bar" aria-label={t('Replay', 'Rückblick')}>
      {replay.problem.value && (
        <p class="replay-problem" role="alert">
          {replay.problem.value} <button onClick={() => void replay.tryAgain()}>{t('Try again', 'Noch einmal versuchen')}</button>
        </p>
      )}
      <div class="replay-buttons">
        <button class="quiet icon" onClick={jump(-JUMP_MS)} aria-label={t('Back one minute', 'Eine Minute zurück')} title={t('Back one minute', 'Eine Minute zurück')}>
          <Icon path="M11 5 5 10l6 5V5zm6 0-6 5 6 5V5z" />
        </button>
        <button class="main icon play" onClick={toggle} aria-label={isPlaying ? t('Pause', 'Pause') : t('Play', 'Abspielen')} title={isPlaying ? t('Pause (space bar)', 'Pause (Leertaste)') : t('Play (space bar)', 'Abspielen (Leertaste)')}>
          <Icon path={isPlaying ? 'M5 4h4v12H5zm6 0h4v12h-4z' : 'M6 3.5v13l11-6.5z'} />
        </button>
        <button class="quiet icon" onClick={jump(JUMP_MS)} aria-label={t('Forward one minute', 'Eine Minute vor')} title={t('Forward one minute', 'Eine Minute vor')}>
          <Icon path="M9 5l6 5-6 5V5zM3 5l6 5-6 5V5z" />
        </button>
      </div>
      <div class="replay-time">
        <strong>{clockTime(at, zone)}</strong>
        {days.length > 1 ? (
          <select aria-label={t('Day', 'Tag')} value={day.id} onChange={(event) => void replay.seek(days.find((one) => one.id === event.currentTarget.value)!.from)}>
            {days.map((one) => (
              <option key={one.id} value={one.id}>
                {one.name}
              </option>
            ))}
          </select>
        ) : (
          <small>{day.name}</small>
        )}
      </div>
      <div class="scrub">
        <Waiting day={day} />
        <input
          type="range"
          aria-label={t('Time', 'Zeit')}
          min={Math.floor(day.from / 1000)}
          max={Math.ceil(day.until / 1000)}
          step={STEP_S}
          value={Math.round(at / 1000)}
          aria-valuetext={clockTime(at, zone)}
          onInput={(event) => void replay.seek(event.currentTarget.valueAsNumber * 1000)}
        />
        <div class="scrub-ends" aria-hidden="true">
          <span>{clockTime(day.from, zone, 'time')}</span>
          <span>{t('unassigned riders', 'Fahrgäste ohne Fahrer')}</span>
          <span>{clockTime(day.until, zone, 'time')}</span>
        </div>
      </div>
      <label class="rate">
        <span class="unseen">{t('Speed', 'Tempo')}</span>
        <select value={replay.rate.value} onChange={(event) => replay.setRate(Number(event.currentTarget.value))}>
          {RATES.map((rate) => (
            <option key={rate} value={rate}>
              {rate}×
            </option>
          ))}
        </select>
      </label>
    </section>
  );
}

/** Buttons and keys that play the last 10, 30 or 60 minutes. */
export function GoBack({ replay }: { replay: Replay }) {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const minutes = BACK_MIN.find((one) => keyFor(one) === event.key);
      if (minutes && isShortcut(event)) void replay.playLast(minutes);
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [replay]);
  return (
    <div class="go-back" role="group" aria-labelledby="go-back">
      <span id="go-back">{t('Play the last', 'Die letzten')}</span>
      {BACK_MIN.map((minutes) => (
        <button key={minutes} aria-keyshortcuts={keyFor(minutes)} title={t(`Key ${keyFor(minutes)}`, `Taste ${keyFor(minutes)}`)} onClick={() => void replay.playLast(minutes)}>
          {t(`${minutes} min`, `${minutes} min`)}
        </button>
      ))}
    </div>
  );
}

function Icon({ path }: { path: string }) {
  return (
    <svg viewBox="0 0 20 20" width="18" height="18" fill="currentColor" aria-hidden="true">
      <path d={path} />
    </svg>
  );
}

/** How many riders waited in each part of the day. Times without a recording have a gap. */
function Waiting({ day }: { day: Day }) {
  const all = Math.max(day.until - day.from, 1);
  const most = Math.max(...day.parts.map((part) => part.waiting), 1);
  return (
    <svg class="waiting-riders" viewBox="0 0 1000 30" preserveAspectRatio="none" aria-hidden="true">
      {day.parts.map((part) => {
        const [from, until] = [Date.parse(part.from), Date.parse(part.until)];
        const height = 2 + (part.waiting / most) * 28;
        const width = Math.max(((until - from) / all) * 1000, 1);
        return <rect key={part.from} x={((from - day.from) / all) * 1000} y={30 - height} width={width} height={height} />;
      })}
    </svg>
  );
}
