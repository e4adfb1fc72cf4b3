/** The amounts that a rider can tip. A rider without a card is asked for one first. */
import { useEffect, useState } from 'preact/hooks';
import type { Schemas } from '../../../shared/src/gateway/api';
import { decimalsOf, minorOf } from '../../../shared/src/locale/currency';
import { amount } from '../../../shared/src/locale/local';
import { addProblemTexts, problemText } from '../../../shared/src/locale/problems';
import { texts } from '../../../shared/src/locale/texts';
import { t as common } from '../texts';
import { addCard, cards, loadWallet } from '../payment/wallet';

type Money = Schemas['MoneyView'];

/** Shares of the price that are offered as a tip. */
const TIPS = [0.1, 0.15, 0.2];

const t = texts(
  {
    otherTip: 'Other amount',
    tipIn: (currency: string) => `Tip in ${currency}`,
    giveTip: 'Add tip',
    NO_CARD: 'To tip in the app, add a card first.',
    TIP_AMOUNT_INVALID: 'A card cannot be charged this amount. Check it, or enter a higher one.',
    TIP_TOO_LARGE: 'This tip is too high for this ride. Check the amount.',
  },
  {
    otherTip: 'Anderer Betrag',
    tipIn: (currency) => `Trinkgeld in ${currency}`,
    giveTip: 'Trinkgeld geben',
    NO_CARD: 'Für ein Trinkgeld in der App fügen Sie zuerst eine Karte hinzu.',
    TIP_AMOUNT_INVALID: 'Dieser Betrag lässt sich nicht abbuchen. Prüfen Sie ihn, oder geben Sie einen höheren ein.',
    TIP_TOO_LARGE: 'Dieses Trinkgeld ist für diese Fahrt zu hoch. Prüfen Sie den Betrag.',
  },
);

addProblemTexts(() => ({ NO_CARD: t().NO_CARD, TIP_AMOUNT_INVALID: t().TIP_AMOUNT_INVALID, TIP_TOO_LARGE: t().TIP_TOO_LARGE }));

export function TipChoice({ trip, price, isBusy, give }: { trip: string; price: Money; isBusy: boolean; give: (tip: Money) => void }) {
  const [typed, setTyped] = useState<string>();
  const [problem, setProblem] = useState<string>();
  // If the cards cannot be loaded, the server still rejects a tip without one.
  useEffect(() => void loadWallet().catch(() => undefined), []);
  const { currency } = price;
  if (cards.value?.length === 0) {
    return (
      <>
        <p class="hint">{t().NO_CARD}</p>
        <button onClick={() => addCard(`/ride/trips/${trip}`).catch((error) => setProblem(problemText(error)))}>{common().addCard}</button>
        {problem && <p role="alert">{problem}</p>}
      </>
    );
  }
  const unit = 10 ** decimalsOf(currency);
  // Whole amounts, at least one unit, and each one once.
  const amounts = [...new Set(TIPS.map((share) => Math.max(1, Math.round((price.amount_minor * share) / unit)) * unit))];
  const typedMinor = minorOf(typed ?? '', currency);
  const submit = (event: Event) => {
    event.preventDefault();
    if (typedMinor) give({ amount_minor: typedMinor, currency });
  };
  return (
    <>
      <div class="buttons">
        {amounts.map((amount_minor) => (
          <button key={amount_minor} disabled={isBusy} onClick={() => give({ amount_minor, currency })}>
            {amount({ amount_minor, currency })}
          </button>
        ))}
        <button aria-expanded={typed !== undefined} onClick={() => setTyped(typed === undefined ? '' : undefined)}>
          {t().otherTip}
        </button>
      </div>
      {typed !== undefined && (
        <form onSubmit={submit}>
          <label>
            {t().tipIn(currency)}
            <input name="tip" inputMode="decimal" autocomplete="off" required value={typed} aria-invalid={!!typed && !typedMinor} onInput={(event) => setTyped(event.currentTarget.value)} />
          </label>
          <button disabled={isBusy || !typedMinor}>{t().giveTip}</button>
        </form>
      )}
    </>
  );
}
