/** What a driver sees while they wait: how long they may still work, and their place at a rank or an airport. */
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { minutes, when } from '../../../shared/src/locale/local';
import { texts } from '../../../shared/src/locale/texts';
import type { Shift } from './shift';

const t = texts(
  {
    ONLINE: (left: string) => `You have ${left} of online time left.`,
    DRIVING: (left: string) => `You have ${left} of driving time left before a break.`,
    reached: 'You have reached your working time limit and will receive no more requests.',
    continue: (time: string) => `If you go offline now, you can receive requests again from ${time}.`,
    first: (place: string) => `${place}: you are first in the queue.`,
    before: (place: string, count: number) => (count === 1 ? `${place}: 1 driver is before you.` : `${place}: ${count} drivers are before you.`),
    away: (place: string, time: string) => `${place}: you have left the rank. Your place is held until ${time}.`,
  },
  {
    ONLINE: (left) => `Sie können noch ${left} online sein.`,
    DRIVING: (left) => `Sie können noch ${left} fahren. Dann brauchen Sie eine Pause.`,
    reached: 'Ihre Arbeitszeit ist zu Ende. Sie bekommen keine Aufträge mehr.',
    continue: (time) => `Wenn Sie jetzt offline gehen, bekommen Sie ab ${time} wieder Aufträge.`,
    first: (place) => `${place}: Sie bekommen die nächste Fahrt.`,
    before: (place, count) => `${place}: ${count} Fahrer vor Ihnen.`,
    away: (place, time) => `${place}: Sie sind nicht am Halteplatz. Ihr Platz bleibt bis ${time} frei.`,
  },
);

const SHIFT_MS = 60_000;
const QUEUE_MS = 15_000;

export function WorkLeft({ shift }: { shift: Shift }) {
  const { city } = shift;
  useEffect(() => {
    if (!city.limits_shifts) return undefined;
    // The session gets a message only when a limit is near, so the page asks for the current value.
    const ask = () => {
      if (document.hidden) return;
      get('/v1/driver/shift', { query: { city: city.id } }).then(
        (answer) => (shift.left.value = answer.shift ?? undefined),
        () => undefined,
      );
    };
    ask();
    const timer = setInterval(ask, SHIFT_MS);
    return () => clearInterval(timer);
  }, [shift, city]);
  const left = shift.left.value;
  if (!left) return null;
  const limit = left.limit === 'DRIVING' ? t().DRIVING : t().ONLINE;
  return (
    <p role="status" class={left.left_s === 0 ? 'warning' : 'hint'}>
      {left.left_s === 0 ? t().reached : limit(minutes(left.left_s))}
      {left.continue_at && ` ${t().continue(when(left.continue_at, shift.city.time_zone, 'moment'))}`}
    </p>
  );
}

export function QueuePlace({ city }: { city: City }) {
  const [place, setPlace] = useState<Schemas['QueuePlaceView'] | null>(null);
  useEffect(() => {
    if (!city.has_queues) return undefined;
    let isOver = false;
    const ask = () => {
      if (document.hidden) return;
      get('/v1/driver/queue', { query: { city: city.id } }).then(
        (answer) => isOver || setPlace(answer.place),
        () => undefined,
      );
    };
    ask();
    const timer = setInterval(ask, QUEUE_MS);
    return () => {
      isOver = true;
      clearInterval(timer);
    };
  }, [city]);
  if (!place) return null;
  const text =
    place.state !== 'WAITING' && place.kept_until
      ? t().away(place.name, when(place.kept_until, city.time_zone, 'moment'))
      : place.before === 0
        ? t().first(place.name)
        : t().before(place.name, place.before);
  return (
    <p role="status" class="queue">
      {text}
    </p>
  );
}
