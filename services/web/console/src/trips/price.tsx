/** Why a trip has its price: the lines of the quote, surge, waiting, and who gets which part. */
import { useEffect, useState } from 'preact/hooks';
import { ApiError, get, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime, distance, duration, money, roughly, type Money } from '../../../shared/src/locale/format';
import { lineName } from '../../../shared/src/trip/line-names';
import { decimal, t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import { problemText } from '../locale/problems';

type Price = Schemas['PriceView'];

export function WhyThisPrice({ trip, zone }: { trip: Schemas['OperatorTripView']; zone: string }) {
  const [price, setPrice] = useState<Price>();
  const [problem, setProblem] = useState<string>();
  const served = useLoaded('cities', () => get('/v1/cities'));
  useEffect(() => {
    const stop = new AbortController();
    get('/v1/operator/trips/{id}/price', { id: trip.id, signal: stop.signal }).then(setPrice, (error: ApiError) => {
      if (!stop.signal.aborted) setProblem(problemText(error));
    });
    return () => stop.abort();
  }, [trip.id, trip.state, trip.quote]);
  if (problem) return <p role="alert">{problem}</p>;
  // Without the names, the amounts are still shown, with their labels.
  if (!price || !(served.value || served.problem)) return <p class="hint">{t('Loading the price…', 'Der Preis wird geladen…')}</p>;
  const names = served.value?.cities.find((city) => city.id === trip.city)?.price_lines ?? served.value?.default_price_lines;
  const { waiting, shares } = price;
  const surge = (price.surge_bp ?? 10_000) / 10_000;
  const detail = (label: string) =>
    label === 'distance' ? distance(price.distance_m) : label === 'time' ? roughly(price.duration_s) : label === 'surge' ? t(`× ${decimal(surge, 2)} at the pickup`, `× ${decimal(surge, 2)} am Abholort`) : '';
  return (
    <div class="why-price">
      <table>
        <caption class="unseen">{t('Fare breakdown', 'Der Preis der Fahrt')}</caption>
        <tbody>
          {price.lines.map((line) => (
            <tr key={line.label}>
              <th scope="row">{lineName(names, line.label)}</th>
              <td>{detail(line.label)}</td>
              <td class="number">{money(line.amount)}</td>
            </tr>
          ))}
          {price.lines.length > 0 && (
            <tr class="sum">
              <th scope="row">{!trip.dropoff ? t('Minimum fare', 'Mindestpreis') : trip.meter ? t('Estimate', 'Schätzung') : t('Quoted price', 'Angebotener Preis')}</th>
              <td>{price.quoted_at && clockTime(price.quoted_at, zone)}</td>
              <td class="number">{money(trip.fare)}</td>
            </tr>
          )}
          {trip.meter && trip.charge && trip.state === 'COMPLETED' && (
            <tr class="sum">
              <th scope="row">{trip.meter.is_by_way ? t('Metered fare', 'Fahrpreis nach Strecke') : t('Meter amount', 'Betrag auf dem Taxameter')}</th>
              <td>{trip.ended_at && clockTime(trip.ended_at, zone)}</td>
              <td class="number">{money(metered(trip, trip.charge))}</td>
            </tr>
          )}
          {waiting && (!trip.meter || !!trip.waiting_fee?.amount_minor) && (
            <tr>
              <th scope="row">{lineName(names, 'waiting')}</th>
              <td>
                {duration(waiting.waited_s * 1000)}
                {waiting.free_s != null && t(`, ${roughly(waiting.free_s)} free`, `, ${roughly(waiting.free_s)} frei`)}
                {waiting.per_minute && waiting.waited_s > (waiting.free_s ?? 0) && t(`, then ${money(waiting.per_minute)} per minute`, `, dann ${money(waiting.per_minute)} je Minute`)}
              </td>
              <td class="number">{money(waiting.fee ?? (shares.total && { ...shares.total, amount_minor: 0 }))}</td>
            </tr>
          )}
          {trip.extras.map((extra) => (
            <tr key={extra.kind}>
              <th scope="row">{extra.label}</th>
              <td>{t('paid to the driver in full', 'ganz für den Fahrer')}</td>
              <td class="number">{money(extra.amount)}</td>
            </tr>
          ))}
          {!!trip.rounding?.amount_minor && (
            <tr>
              <th scope="row">{lineName(names, 'rounding')}</th>
              <td>{t('to the smallest coin', 'auf die kleinste Münze')}</td>
              <td class="number">{money(trip.rounding)}</td>
            </tr>
          )}
        </tbody>
      </table>
      {price.lines.length === 0 && <p class="hint">{t('The quote was deleted.', 'Das Preisangebot wurde gelöscht.')}</p>}
      {price.lines.length > 0 && surge === 1 && <p class="hint">{t('There was no surge at the pickup.', 'Am Abholort gab es keinen Zuschlag.')}</p>}
      <Shares shares={shares} isFinal={trip.charge != null} />
    </div>
  );
}

/** The charge without what was added to the amount of the taximeter or the driven way. */
function metered(trip: Schemas['OperatorTripView'], charge: Money): Money {
  const added = [trip.waiting_fee, trip.rounding, ...trip.extras.map((extra) => extra.amount)];
  return { ...charge, amount_minor: added.reduce((rest, part) => rest - (part?.amount_minor ?? 0), charge.amount_minor) };
}

/** Who gets which part of the amount, as a bar and as text. */
function Shares({ shares, isFinal }: { shares: Price['shares']; isFinal: boolean }) {
  const total = shares.total?.amount_minor ?? 0;
  if (total <= 0) return null;
  const parts: [key: string, name: string, amount: Money | null | undefined][] = [
    ['driver', t('Driver', 'Fahrer'), shares.driver],
    ['platform', t('Platform', 'Plattform'), shares.platform],
    ['tax', t('Tax', 'Steuer'), shares.tax],
  ];
  const shown = parts.filter(([, , amount]) => amount && amount.amount_minor !== 0);
  return (
    <section aria-label={t('Shares', 'Anteile')}>
      <h3>
        {t('Split of the', 'Aufteilung der')} {money(shares.total)}
        {!isFinal && t(', if nothing changes', ', wenn sich nichts ändert')}
      </h3>
      <svg class="shares" viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true">
        {shown.map(([key, , amount], at) => {
          const before = shown.slice(0, at).reduce((sum, [, , one]) => sum + Math.max(one!.amount_minor, 0), 0);
          return <rect key={key} data-part={key} x={(before / total) * 100} width={(Math.max(amount!.amount_minor, 0) / total) * 100} height="1" />;
        })}
      </svg>
      <ul class="share-names">
        {shown.map(([key, name, amount]) => (
          <li key={key} data-part={key}>
            {name} <b>{money(amount)}</b> {Math.round((amount!.amount_minor / total) * 100)} %
          </li>
        ))}
      </ul>
    </section>
  );
}
