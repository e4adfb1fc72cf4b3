/** Chooses how the next trip is paid. */
import { useState } from 'preact/hooks';
import type { City } from '../../../shared/src/gateway/cities';
import { problemText } from '../../../shared/src/locale/problems';
import { Dialog } from '../parts/dialog';
import { Icon } from '../parts/icon';
import { change, plan } from '../order/plan';
import { t } from '../texts';
import { Voucher } from './voucher';
import { addCard, cardName, cards, chooseInCar, makeDefault, paysInCar, waysInCar, type Card } from './wallet';

export function PaymentDialog({ city, close }: { city: City; close: () => void }) {
  const [problem, setProblem] = useState<string>();
  const failed = (error: unknown) => setProblem(problemText(error));
  const inCar = paysInCar(city);
  const isPrivate = !plan.value.business;
  const pay = (card: Card) => {
    change({ business: undefined });
    chooseInCar(undefined);
    if (card.is_default) close();
    else makeDefault(card).then(close, failed);
  };
  return (
    <Dialog title={t().howToPay} close={close}>
      <ul class="list">
        {(city.cards ? cards.value : [])?.map((card) => (
          <li key={card.id}>
            <button class="row" aria-pressed={isPrivate && !inCar && card.is_default} onClick={() => pay(card)}>
              <Icon name="card" />
              <span>
                <strong>{cardName(card)}</strong>
              </span>
              <span class="tick" />
            </button>
          </li>
        ))}
        {waysInCar(city).map((way) => (
          <li key={way}>
            <button
              class="row"
              aria-pressed={isPrivate && way === inCar}
              onClick={() => {
                change({ business: undefined });
                chooseInCar(way);
                close();
              }}
            >
              <Icon name={way === 'CASH' ? 'cash' : 'card'} />
              <span>
                <strong>{t()[way]}</strong>
                <small>{t().cashHint}</small>
              </span>
              <span class="tick" />
            </button>
          </li>
        ))}
      </ul>
      {problem && <p role="alert">{problem}</p>}
      {city.cards && <button onClick={() => addCard('/ride/order').catch(failed)}>{t().addCard}</button>}
      <Voucher city={city} done={close} />
    </Dialog>
  );
}
