/** The figures of a day: their names, how they are written, and whether more is better. docs/fleet/console.md defines them. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { decimalsOf } from '../../../shared/src/locale/currency';
import { money } from '../../../shared/src/locale/format';
import { decimal, LOCALE, t } from '../locale/language';

export type Figures = Schemas['DayFiguresView'];
export type Report = Schemas['DayReportView'];

export interface Figure {
  key: string;
  name: string;
  meaning: string;
  value: (figures: Figures) => number | null | undefined;
  text: (value: number) => string;
  /** How a difference is written. Without it, in percent of the day before. */
  difference?: (amount: number) => string;
  better: 'more' | 'less' | 'neither';
  /** The axis of the chart ends at a round number of this. */
  unit: number;
  /** The filter for the list of trips that has these. */
  state?: string;
}

const count = (value: number) => value.toLocaleString(LOCALE);

function minutes(seconds: number): string {
  const [whole, rest] = [Math.floor(seconds / 60), seconds % 60];
  if (whole === 0) return `${rest} s`;
  return rest === 0 ? `${whole} min` : `${whole} min ${rest} s`;
}

/** The figures that this report has. A role without money has no revenue. */
export function figuresOf(report: Report): Figure[] {
  const currency = report.day.figures.revenue?.currency;
  const revenue = (code: string): Figure => ({
    key: 'revenue',
    name: t('Revenue', 'Umsatz'),
    meaning: t('Amounts charged to riders, including fees and tax. Excludes tips and refunds.', 'Was Fahrgästen berechnet wurde, mit Gebühren und Steuer. Ohne Trinkgeld und vor Erstattungen.'),
    value: (figures) => figures.revenue?.amount_minor,
    text: (amount_minor) => money({ amount_minor, currency: code }),
    better: 'more',
    unit: 10 ** decimalsOf(code),
  });
  return [
    {
      key: 'rides',
      name: t('Rides', 'Fahrten'),
      meaning: t('Completed rides, in the hour in which they ended.', 'Beendete Fahrten, in der Stunde ihres Endes.'),
      value: (figures) => figures.rides,
      text: count,
      better: 'more',
      unit: 1,
      state: 'COMPLETED',
    },
    ...(currency ? [revenue(currency)] : []),
    {
      key: 'wait',
      name: t('Average wait', 'Mittlere Wartezeit'),
      meaning: t('From the request or booked time until the car reached the pickup.', 'Von der Bestellung oder der bestellten Zeit, bis der Wagen am Abholort war.'),
      value: (figures) => figures.mean_wait_s,
      text: minutes,
      difference: minutes,
      better: 'less',
      unit: 60,
      state: 'COMPLETED',
    },
    {
      key: 'served',
      name: t('Served', 'Bedient'),
      meaning: t('Completed rides as a share of completed and unserved requests.', 'Anteil der gefahrenen an den gefahrenen und nicht bedienten Aufträgen.'),
      // Rounded down, so that 100 % means everybody.
      value: ({ served_share: share }) => (share === null ? null : Math.floor(share * 1000 + 1e-6) / 10),
      text: (percent) => `${decimal(percent, Number.isInteger(percent) ? 0 : 1)} %`,
      difference: (points) => t(`${decimal(points)} points`, `${decimal(points)} Punkte`),
      better: 'more',
      unit: 1,
    },
    {
      key: 'unserved',
      name: t('Unserved', 'Nicht bedient'),
      meaning: t('Riders for whom no driver was found, or who gave up waiting.', 'Fahrgäste, für die kein Fahrer gefunden wurde oder die das Warten aufgaben.'),
      value: (figures) => figures.unserved,
      text: count,
      difference: count,
      better: 'less',
      unit: 1,
    },
    {
      key: 'drivers',
      name: t('Drivers online', 'Fahrer online'),
      meaning: report.drivers_of_all_cities
        ? t('Unique drivers online, across all cities. Kept for a week.', 'Verschiedene Fahrer, die online waren, in allen Städten zusammen. Das ist eine Woche lang bekannt.')
        : t('Unique drivers online. Kept for a week.', 'Verschiedene Fahrer, die online waren. Das ist eine Woche lang bekannt.'),
      value: (figures) => figures.drivers_online,
      text: count,
      difference: count,
      better: 'neither',
      unit: 1,
    },
  ];
}

/** A figure as people read it, or a dash if it is not known. */
export function shown(figure: Figure, figures: Figures | undefined): string {
  const value = figures && figure.value(figures);
  return value == null ? '–' : figure.text(value);
}

export interface Change {
  text: string;
  kind: 'better' | 'worse' | 'plain';
}

/** How a figure differs from that of the day before. There is no percentage of nothing. */
export function changeOf(figure: Figure, day: Figures, before: Figures): Change | undefined {
  const [now, then] = [figure.value(day), figure.value(before)];
  if (now == null || then == null || now === then) return undefined;
  const amount = Math.abs(now - then);
  const percent = then > 0 ? Math.round((100 * amount) / then) : 0;
  if (!figure.difference && percent === 0) return undefined;
  const isMore = now > then;
  const kind = figure.better === 'neither' ? 'plain' : isMore === (figure.better === 'more') ? 'better' : 'worse';
  return { text: `${isMore ? '+' : '−'}${figure.difference?.(amount) ?? `${count(percent)} %`}`, kind };
}
