/** What a price consists of, with the names of the tariffs that apply. */
import type { City } from '../../../shared/src/gateway/cities';
import { lineName } from '../../../shared/src/trip/line-names';
import { amount } from '../../../shared/src/locale/local';
import { texts } from '../../../shared/src/locale/texts';
import type { Quote } from './quotes';

const t = texts({ title: 'Fare breakdown' }, { title: 'Was der Preis enthält' });

/** It has its place before the price is there, so that nothing moves. */
export function PriceLines({ city, quote }: { city: City; quote: Quote | undefined }) {
  return (
    <details class="price-lines">
      <summary>{t().title}</summary>
      <dl>
        {quote?.lines.map((line) => (
          <div key={line.label}>
            <dt>{lineName(city.price_lines, line.label)}</dt>
            <dd>{amount(line.amount)}</dd>
          </div>
        ))}
      </dl>
    </details>
  );
}
