/** Which tariffs apply at which hours of a week. */
import { useState } from 'preact/hooks';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { className, type SavedRules, type Tariff } from '../saved-rules';
import { colourOf } from './tariff-words';
import { dateInWords, daysAfter } from '../words';

type Period = Schemas['PeriodView'];

/** Shorter periods have no space for their names. */
const WITH_NAME_MIN = 180;

export function Week({ rules }: { rules: SavedRules }) {
  const { file } = rules;
  const [weeks, setWeeks] = useState(0);
  const [product, setProduct] = useState(file.products[0]);
  const from = daysAfter(file.today, 7 * weeks);
  // Other weeks come from the rules in effect, which follow the saved ones after some seconds.
  const key = weeks === 0 ? undefined : `${from} ${file.version} ${file.is_in_effect}`;
  const other = useLoaded(key, (signal) => get('/v1/operator/tariffs', { query: { city: rules.city, from }, signal }));
  const { days, tariffs } = (weeks !== 0 && other.value) || file.tariffs;
  const choice = (
    <span class="week-choice">
      {file.products.length > 1 && (
        <select aria-label={t('Vehicle type', 'Fahrzeugart')} value={product} onChange={(event) => setProduct(event.currentTarget.value)}>
          {file.products.map((id) => (
            <option key={id} value={id}>
              {className(rules, id)}
            </option>
          ))}
        </select>
      )}
      <button class="icon" disabled={weeks === 0} onClick={() => setWeeks(weeks - 1)} aria-label={t('Previous week', 'Vorige Woche')}>
        ‹
      </button>
      <button class="icon" onClick={() => setWeeks(weeks + 1)} aria-label={t('Next week', 'Nächste Woche')}>
        ›
      </button>
    </span>
  );
  return (
    <Part title={t('Week', 'Woche')} aside={choice}>
      {weeks !== 0 && other.problem && <Waiting problem={other.problem} reload={other.reload} />}
      <ol class="tariff-week">
        <li aria-hidden="true">
          <span />
          <span class="tariff-scale">
            {['00:00', '06:00', '12:00', '18:00'].map((time) => (
              <span key={time}>{time}</span>
            ))}
          </span>
        </li>
        {days.map((day) => (
          <li key={day.date}>
            <span>
              {dateInWords(day.date, 'weekday')}
              {day.holiday && <small>{day.holiday}</small>}
            </span>
            <ol class="tariff-day">{day.products.find((one) => one.product === product)?.periods.map((period) => <PeriodBar key={period.from_min} period={period} tariffs={tariffs} />)}</ol>
          </li>
        ))}
      </ol>
      {tariffs.some(isSpecial) && <p class="hint">{t('Tariffs limited to zones or requirements are not shown in this calendar.', 'Tarife für bestimmte Zonen oder Merkmale stehen nicht in diesem Kalender.')}</p>}
    </Part>
  );
}

function PeriodBar({ period, tariffs }: { period: Period; tariffs: readonly Tariff[] }) {
  const names = [...(period.rates ? [period.rates] : []), ...period.surcharges];
  const minutes = period.until_min - period.from_min;
  const time = `${clock(period.from_min)}–${clock(period.until_min)}`;
  const text = names.join(' + ') || t('Standard fare', 'Normaltarif');
  return (
    <li style={{ flexGrow: minutes }} data-tariff={names[0] ? colourOf(names[0], tariffs) : undefined} title={`${time} ${text}`}>
      <span>
        <span class="unseen">{time}</span> <span class={minutes < WITH_NAME_MIN ? 'unseen' : undefined}>{text}</span>
      </span>
    </li>
  );
}

const isSpecial = (tariff: Tariff) => tariff.pickup.length + tariff.dropoff.length + tariff.needs.length > 0;

function clock(minute: number): string {
  const two = (part: number) => String(part).padStart(2, '0');
  return `${two(Math.floor(minute / 60))}:${two(minute % 60)}`;
}
