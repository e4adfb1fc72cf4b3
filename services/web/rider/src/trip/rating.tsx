/** One to five stars for a ride. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { get, put } from '../../../shared/src/gateway/api';
import { persistently } from '../../../shared/src/gateway/persistent';
import { problemText } from '../../../shared/src/locale/problems';
import { endedWithin, type Trip } from './rides';
import { t } from '../texts';

const STARS = [1, 2, 3, 4, 5];
/** For how many days after the ride the stars can be given and changed. */
const RATING_DAYS = 7;

export function Rating({ trip }: { trip: Trip }) {
  const [stars, setStars] = useState<number | null>(null);
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    get('/v1/trips/{id}/rating', { id: trip.id }).then(
      (rating) => setStars((chosen) => chosen ?? rating.stars),
      () => undefined,
    );
  }, [trip.id]);
  const lastRef = useRef<Promise<unknown>>(Promise.resolve());
  const rate = (next: number) => {
    const before = stars;
    setStars(next);
    setProblem(undefined);
    // One request follows the other, so that the last choice counts.
    const send = () => persistently(() => put('/v1/trips/{id}/rating', { stars: next }, { id: trip.id }));
    lastRef.current = lastRef.current.then(send).catch((error) => {
      setStars((now) => (now === next ? before : now));
      setProblem(problemText(error));
    });
  };
  const isOver = !endedWithin(RATING_DAYS, trip);
  if (isOver && stars === null) return null;
  return (
    <fieldset class="stars" disabled={isOver}>
      <legend>{t().howWasIt}</legend>
      <div>
        {STARS.map((value) => (
          <label key={value} data-on={value <= (stars ?? 0)}>
            <input type="radio" name="stars" value={value} checked={stars === value} onChange={() => rate(value)} />
            <span class="unseen">{t().stars(value)}</span>
            <svg viewBox="0 0 24 24" width="34" height="34" aria-hidden="true">
              <path d="M12 3l2.7 5.7 6.3.8-4.6 4.3 1.2 6.2L12 17l-5.6 3 1.2-6.2L3 9.5l6.3-.8z" />
            </svg>
          </label>
        ))}
      </div>
      {problem && <p role="alert">{problem}</p>}
    </fieldset>
  );
}
