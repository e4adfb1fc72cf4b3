/** The sales of a period by VAT rate, payment method and vehicle. */
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { inPercent, t, words } from '../../locale/language';
import type { City } from '../../live/feed';
import { Nothing, Part, Totals, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { Scrolls } from '../../parts/scrolls';
import { sumOf, sumsBy, type Period } from './sums';

const GROUPS: readonly (readonly [title: string, column: string, nameOf: (row: Schemas['SalesRowView']) => string])[] = [
  [t('By tax rate', 'Nach Steuersatz'), t('Rate', 'Satz'), (row) => inPercent(row.tax_bp)],
  [t('By payment method', 'Nach Zahlungsart'), t('Payment', 'Zahlung'), (row) => (row.is_fee ? t('Cancellation and no-show fees', 'Storno- und Fehlfahrtgebühren') : words(row.payment_method))],
  [t('By vehicle', 'Nach Fahrzeug'), t('Plate', 'Kennzeichen'), (row) => row.plate ?? t('No vehicle', 'Ohne Fahrzeug')],
];
const AMOUNTS = [
  ['net', t('Net', 'Netto')],
  ['tax', t('Tax', 'Steuer')],
  ['gross', t('Gross', 'Brutto')],
] as const;

export function Sales({ city, period }: { city: City; period: Period }) {
  const { value, problem, reload } = useLoaded(city.id, (signal) => get('/v1/operator/books/sales', { query: { city: city.id, ...period }, signal }));
  if (!value) return <Waiting problem={problem} reload={reload} lines={8} />;
  if (value.rows.length === 0) return <Nothing title={t('No sales in this period', 'In diesem Zeitraum gibt es keine Umsätze')} />;
  const amount = (amount_minor: number) => money({ amount_minor, currency: city.currency });
  const all = sumOf(value.rows);
  return (
    <div class="stack">
      <Totals of={[[t('Rides', 'Fahrten'), all.rides], ...AMOUNTS.map(([key, name]) => [name, amount(all[key])] as const)]} />
      {GROUPS.map(([title, column, nameOf]) => (
        <Part key={title} title={title}>
          <Scrolls label={t(`Table: ${title}`, `Tabelle: ${title}`)}>
            <table class="entries sales">
              <thead>
                <tr>
                  <th>{column}</th>
                  <th class="number">{t('Rides', 'Fahrten')}</th>
                  {AMOUNTS.map(([key, name]) => (
                    <th key={key} class="number">
                      {name}
                    </th>
                  ))}
                </tr>
              </thead>
              <tbody>
                {sumsBy(value.rows, nameOf).map(([name, sum]) => (
                  <tr key={name}>
                    <td>{name}</td>
                    <td class="number">{sum.rides}</td>
                    {AMOUNTS.map(([key]) => (
                      <td key={key} class="number">
                        {amount(sum[key])}
                      </td>
                    ))}
                  </tr>
                ))}
              </tbody>
            </table>
          </Scrolls>
        </Part>
      ))}
    </div>
  );
}
