/** The dialog in which an operator accepts or rejects an objection. */
import { useState } from 'preact/hooks';
import { get, post, type Schemas } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { t } from '../../locale/language';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, textOf } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { refundsOf, sumOf } from '../../trips/actions/refund';

export function Decide({ objection, changed, close }: { objection: Schemas['ObjectionView']; changed: () => void; close: () => void }) {
  const isRider = !!objection.rider;
  const [isAccepted, setAccepted] = useState(true);
  const payment = useLoaded(isRider ? objection.trip : undefined, (stop) => get('/v1/operator/trips/{id}/payment', { id: objection.trip, signal: stop }));
  const since = payment.value ? sumOf(refundsOf(payment.value).filter((one) => (one.created_at ?? '') >= (objection.created_at ?? ''))) : 0;
  const currency = objection.charge?.currency ?? '';
  const refunded = since > 0 && money({ currency, amount_minor: since });
  const submit = async (fields: FormData) => {
    const given = isAccepted ? (amountIn(fields, 'amount', currency) ?? objection.charge) : undefined;
    const body = { answer: textOf(fields, 'answer'), clawback: fields.has('clawback'), ...(given && { amount: given }) };
    const { paid } = await post('/v1/operator/objections/{id}/decide', body, { id: objection.id }).finally(changed);
    if (!given) return isRider ? t('The rider gets your answer.', 'Der Fahrgast bekommt Ihre Antwort.') : t('The driver gets your answer.', 'Der Fahrer bekommt Ihre Antwort.');
    const sum = money(given);
    const before = given.amount_minor - (paid?.amount_minor ?? given.amount_minor);
    if (!isRider) return t(`The driver gets ${sum} and your answer.`, `Der Fahrer bekommt ${sum} und Ihre Antwort.`);
    if (before <= 0) return t(`The rider gets ${sum} and your answer.`, `Der Fahrgast bekommt ${sum} und Ihre Antwort.`);
    const part = money({ currency, amount_minor: before });
    return t(`The rider gets ${sum}, of which they had ${part} before, and your answer.`, `Der Fahrgast bekommt ${sum}, davon ${part} schon vorher, und Ihre Antwort.`);
  };
  return (
    <Ask title={t('Decide about the objection', 'Über den Einspruch entscheiden')} action={isAccepted ? t('Accept', 'Annehmen') : t('Reject', 'Ablehnen')} submit={submit} close={close}>
      <fieldset>
        <legend>{t('Decision', 'Entscheidung')}</legend>
        <label class="choice">
          <input type="radio" name="decision" checked={isAccepted} onChange={() => setAccepted(true)} /> {t('Accept', 'Annehmen')}
        </label>
        <label class="choice">
          <input type="radio" name="decision" checked={!isAccepted} onChange={() => setAccepted(false)} /> {t('Reject', 'Ablehnen')}
        </label>
      </fieldset>
      {isAccepted && (
        <AmountField
          name="amount"
          label={isRider ? t('Amount that the rider gets back', 'Betrag, den der Fahrgast zurückbekommt') : t('Amount that the driver gets from the company', 'Betrag, den der Fahrer vom Unternehmen bekommt')}
          currency={currency}
          required={!isRider}
          {...(isRider && { hint: t(`Leave it empty to refund ${money(objection.charge)}.`, `Leer lassen, um ${money(objection.charge)} zu erstatten.`) })}
        />
      )}
      {isAccepted && refunded && (
        <p role="status">{t(`The rider has got ${refunded} back since they objected. That is a part of the amount.`, `Der Fahrgast hat seit dem Einspruch ${refunded} zurückbekommen. Das ist ein Teil des Betrags.`)}</p>
      )}
      {isAccepted && isRider && (
        <label class="choice">
          <input type="checkbox" name="clawback" /> {t('The driver bears their share, because it was their fault', 'Der Fahrer trägt seinen Anteil, weil es seine Schuld war')}
        </label>
      )}
      <label>
        {isRider ? t('Answer to the rider', 'Antwort an den Fahrgast') : t('Answer to the driver', 'Antwort an den Fahrer')}
        <textarea name="answer" required maxLength={500} rows={3} />
      </label>
    </Ask>
  );
}
