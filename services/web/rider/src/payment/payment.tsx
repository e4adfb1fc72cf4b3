/** The rider's cards, and what they owe. */
import { useEffect, useState } from 'preact/hooks';
import { LoadingRows } from '../../../shared/src/page/lazy';
import { amount } from '../../../shared/src/locale/local';
import { problemText } from '../../../shared/src/locale/problems';
import { Dialog } from '../parts/dialog';
import { Icon } from '../parts/icon';
import { PageFrame } from '../parts/page';
import { t } from '../texts';
import { addCard, cardName, cards, debts, loadWallet, makeDefault, payDebt, removeCard, type Card } from './wallet';

export function PaymentPage() {
  const [problem, setProblem] = useState<string>();
  const [removed, setRemoved] = useState<Card>();
  const attempt = (action: Promise<unknown>) => {
    setProblem(undefined);
    action.catch((error) => setProblem(problemText(error)));
  };
  useEffect(() => attempt(loadWallet()), []);
  return (
    <PageFrame title={t().payment} back="/ride/account">
      {problem && <p role="alert">{problem}</p>}
      {debts.value.map((debt) => (
        <section key={debt.currency} class="notice debt">
          <p>{t().youOwe(amount(debt))}</p>
          <button class="main" onClick={() => attempt(payDebt(debt.currency))}>
            {t().pay}
          </button>
        </section>
      ))}
      {!cards.value && !problem && <LoadingRows />}
      {cards.value?.length === 0 && <p class="hint">{t().noCards}</p>}
      <ul class="list cards">
        {cards.value?.map((card) => (
          <li key={card.id} class="row">
            <Icon name="card" />
            <span>
              <strong>{cardName(card)}</strong>
              <small>{t().expires(`${String(card.expiry_month).padStart(2, '0')}/${card.expiry_year}`)}</small>
            </span>
            {card.is_default ? (
              <span class="badge">{t().isDefault}</span>
            ) : (
              <button onClick={() => attempt(makeDefault(card))} aria-label={t().chooseCard(cardName(card))}>
                {t().choose}
              </button>
            )}
            <button class="quiet icon" onClick={() => setRemoved(card)} aria-label={t().removeCard(cardName(card))}>
              <Icon name="close" size={20} />
            </button>
          </li>
        ))}
      </ul>
      <button class={debts.value.length === 0 && cards.value?.length === 0 ? 'main' : ''} onClick={() => attempt(addCard('/ride/payment'))}>
        {t().addCard}
      </button>
      <p class="hint">{t().cardHint}</p>
      {removed && (
        <Dialog title={t().removeQuestion(cardName(removed))} close={() => setRemoved(undefined)}>
          <button
            class="danger"
            onClick={() => {
              attempt(removeCard(removed));
              setRemoved(undefined);
            }}
          >
            {t().remove}
          </button>
          <button onClick={() => setRemoved(undefined)}>{t().keepCard}</button>
        </Dialog>
      )}
    </PageFrame>
  );
}
