/** A figure by hour beside the day before: as a small curve, and as a chart with a table for those who want the numbers. */
import { useState } from 'preact/hooks';
import { t } from '../locale/language';
import { shown, type Figure, type Figures } from './figures';
import { axisTop, linePath, type Slot } from './hours';

interface Props {
  figure: Figure;
  slots: readonly Slot<Figures>[];
}

/** What the two days are called, such as "Today" and "Yesterday". */
export interface DayNames {
  day: string;
  before: string;
}

const hourText = (hour: number) => `${String(hour).padStart(2, '0')}:00`;
const spanText = (hour: number) => `${hourText(hour)}–${hourText(hour + 1)}`;

function valuesOf({ figure, slots }: Props) {
  const values = (which: 'day' | 'before') => slots.map(({ [which]: figures }) => (figures && figure.value(figures)) ?? undefined);
  const [day, before] = [values('day'), values('before')];
  return { day, before, top: axisTop(Math.max(...[...day, ...before].map((value) => value ?? 0)), figure.unit) };
}

export function Curve(props: Props) {
  const { day, before, top } = valuesOf(props);
  const newest = day.findLastIndex((value) => value !== undefined);
  return (
    <svg class="curve" viewBox={`0 0 ${day.length} 100`} preserveAspectRatio="none" aria-hidden="true">
      <path class="before" d={linePath(before, top)} />
      <path class="day" d={linePath(day, top)} />
      <path class="newest" d={linePath(day.map((value, at) => (at === newest ? value : undefined)), top)} />
    </svg>
  );
}

export function Chart({ figure, slots, names, isToday }: Props & { names: DayNames; isToday: boolean }) {
  const [pointed, setPointed] = useState<number>();
  const { day, before, top } = valuesOf({ figure, slots });
  const newest = slots.findLastIndex((slot) => slot.day);
  const busiest = day.indexOf(Math.max(...day.map((value) => value ?? 0)));
  const marked = pointed ?? (isToday ? newest : busiest);
  const slot = slots[marked];
  return (
    <>
      <div class="hour-chart" aria-hidden="true">
        <p class="hour-readout">
          <span>{slot && spanText(slot.hour)}</span>
          <span class="day">
            {names.day} <b>{shown(figure, slot?.day)}</b>
          </span>
          <span class="before">
            {names.before} <b>{shown(figure, slot?.before)}</b>
          </span>
        </p>
        <div class="hour-axis">
          {[top, top / 2, 0].map((value) => (
            <span key={value}>{figure.text(value)}</span>
          ))}
        </div>
        <div class="hour-plot" onMouseLeave={() => setPointed(undefined)}>
          {slots.map((one, at) => (
            <div key={`${one.hour} ${one.turn}`} data-marked={at === marked} data-running={isToday && at === newest} onPointerEnter={() => setPointed(at)}>
              <i style={{ height: `${(100 * (day[at] ?? 0)) / top}%` }} />
              {one.hour % 6 === 0 && one.turn === 0 && <small>{hourText(one.hour)}</small>}
            </div>
          ))}
          <svg class="curve" viewBox={`0 0 ${slots.length} 100`} preserveAspectRatio="none">
            <path class="before" d={linePath(before, top)} />
          </svg>
        </div>
      </div>
      <details class="ids">
        <summary>{t('All hours as a table', 'Alle Stunden als Tabelle')}</summary>
        <table class="hour-table">
          <thead>
            <tr>
              <th>{t('Hour', 'Stunde')}</th>
              <th class="number">{names.day}</th>
              <th class="number">{names.before}</th>
            </tr>
          </thead>
          <tbody>
            {slots.map((one) => (
              <tr key={`${one.hour} ${one.turn}`}>
                <th scope="row">{spanText(one.hour)}</th>
                <td class="number">{shown(figure, one.day)}</td>
                <td class="number">{shown(figure, one.before)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </details>
    </>
  );
}
