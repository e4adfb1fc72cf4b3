/** Chooses between a pickup as soon as possible and one that is booked ahead: a day, and a time. */
import { useState } from 'preact/hooks';
import type { City } from '../../../shared/src/gateway/cities';
import { locale } from '../../../shared/src/locale/texts';
import { instantOf, localText } from '../../../shared/src/locale/zone';
import { Dialog } from '../parts/dialog';
import { change, plan } from './plan';
import { t } from '../texts';

const DAY_MS = 86_400_000;
const STEP_MS = 300_000;
/** The first time that is offered. */
const AHEAD_MS = 30 * 60_000;
/** Number of days in the list. For later days, the phone's calendar is easier to use. */
const LISTED_DAYS = 15;

/** `Today`, `Tomorrow`, or `Fri 2 Jan`. The days have no time zone. */
function dayName(day: string, index: number): string {
  if (index < 2) {
    const text = new Intl.RelativeTimeFormat(locale(), { numeric: 'auto' }).format(index, 'day');
    return text.charAt(0).toUpperCase() + text.slice(1);
  }
  return new Intl.DateTimeFormat(locale(), { timeZone: 'UTC', weekday: 'short', day: 'numeric', month: 'short' }).format(Date.parse(day));
}

export function WhenDialog({ city, now, close }: { city: City; now: number; close: () => void }) {
  const zone = city.time_zone;
  const first = Math.ceil((now + AHEAD_MS) / STEP_MS) * STEP_MS;
  const [startDay, startTime] = localText(plan.value.at ?? first, zone).split('T') as [string, string];
  const [day, setDay] = useState(startDay);
  const [time, setTime] = useState(startTime);
  const [problem, setProblem] = useState<string>();
  const today = localText(now, zone).slice(0, 10);
  const last = localText(now + city.book_ahead_s * 1000, zone).slice(0, 10);
  const days: string[] = [];
  for (let next = today; next <= last && days.length <= LISTED_DAYS; next = new Date(Date.parse(next) + DAY_MS).toISOString().slice(0, 10)) days.push(next);
  const choose = (at: number | undefined) => {
    change({ at });
    close();
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const at = instantOf(`${day}T${time}`, zone);
    if (at <= now) setProblem(t().timePast);
    else if (at > now + city.book_ahead_s * 1000) setProblem(t().timeTooLate);
    else choose(at);
  };
  return (
    <Dialog title={t().when} close={close}>
      <form onSubmit={submit} onInput={() => setProblem(undefined)}>
        <button type="button" aria-pressed={plan.value.at === undefined} onClick={() => choose(undefined)}>
          {t().asSoonAsPossible}
        </button>
        <div class="pair">
          <label>
            {t().pickupDay}
            {days.length > LISTED_DAYS ? (
              <input type="date" required value={day} min={today} max={last} onInput={(event) => setDay(event.currentTarget.value)} />
            ) : (
              <select value={day} onChange={(event) => setDay(event.currentTarget.value)}>
                {days.map((one, index) => (
                  <option key={one} value={one}>
                    {dayName(one, index)}
                  </option>
                ))}
              </select>
            )}
          </label>
          <label>
            {t().pickupTime}
            <input type="time" required value={time} onInput={(event) => setTime(event.currentTarget.value)} />
          </label>
        </div>
        <p class="hint">{t().bookedHint(city.name)}</p>
        {problem && <p role="alert">{problem}</p>}
        <button class="main">{t().useTime}</button>
        <a class="button" href="/ride/several">
          {t().severalRides}
        </a>
      </form>
    </Dialog>
  );
}
