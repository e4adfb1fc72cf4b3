/** How riders rate the driver. */
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { locale, texts } from '../../../shared/src/locale/texts';

const t = texts(
  {
    title: 'Your rating',
    of: (stars: string) => `${stars} of 5 stars`,
    from: (count: number) => `The average of your last ${count} ratings.`,
    few: 'Not enough ratings yet. Your average appears after five.',
  },
  {
    title: 'Ihre Bewertung',
    of: (stars) => `${stars} von 5 Sternen`,
    from: (count) => `Der Durchschnitt Ihrer letzten ${count} Bewertungen.`,
    few: 'Noch zu wenige Bewertungen. Den Durchschnitt sehen Sie ab fünf.',
  },
);

export function Rating() {
  const [rating, setRating] = useState<Schemas['DriverRatingView']>();
  useEffect(() => {
    // Earnings are shown without the rating if it cannot be loaded.
    get('/v1/driver/rating').then(setRating, () => undefined);
  }, []);
  if (!rating) return null;
  const average = rating.average;
  return (
    <section class="card" aria-labelledby="rating">
      <h2 id="rating">{t().title}</h2>
      {average !== null && (
        <p class="sum">
          <strong class="rating">{t().of(new Intl.NumberFormat(locale(), { minimumFractionDigits: 1 }).format(average))}</strong>
        </p>
      )}
      <p class="hint">{average === null ? t().few : t().from(rating.count)}</p>
    </section>
  );
}
