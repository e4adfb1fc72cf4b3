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
    if (!given) return isRider ? t('The rider receives your response.', 'Der Fahrgast bekommt Ihre Antwort.') : t('The driver receives your response.', 'Der Fahrer bekommt Ihre Antwort.');
    const sum = money(given);
    const before = given.amount_minor - (paid?.amount_minor ?? given.amount_minor);
    if (!isRider) return t(`The driver receives ${sum} and your response.`, `Der Fahrer bekommt ${sum} und Ihre Antwort.`);
    if (before <= 0) return t(`The rider receives ${sum} and your response.`, `Der Fahrgast bekommt ${sum} und Ihre Antwort.`);
    const part = money({ currency, amount_minor: before });
    return t(`The rider receives ${sum}, including ${part} already refunded, and your response.`, `Der Fahrgast bekommt ${sum}, davon ${part} schon vorher, und Ihre Antwort.`);
  };
  return (
    <Ask title={t('Resolve the dispute', 'Über die Reklamation entscheiden')} action={isAccepted ? t('Accept', 'Annehmen') : t('Reject', 'Ablehnen')} submit={submit} close={close}>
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
          label={isRider ? t('Refund to the rider', 'Erstattung an den Fahrgast') : t('Compensation for the driver', 'Entschädigung für den Fahrer')}
          currency={currency}
          required={!isRider}
          {...(isRider && { hint: t(`Leave it empty to refund ${money(objection.charge)}.`, `Leer lassen, um ${money(objection.charge)} zu erstatten.`) })}
        />
      )}
      {isAccepted && refunded && (
        <p role="status">{t(`The rider has been refunded ${refunded} since opening the dispute. That counts towards the amount.`, `Der Fahrgast hat seit der Reklamation ${refunded} zurückbekommen. Das wird angerechnet.`)}</p>
      )}
      {isAccepted && isRider && (
        <label class="choice">
          <input type="checkbox" name="clawback" /> {t('Deduct the driver’s share, because they were at fault', 'Der Fahrer trägt seinen Anteil, weil es seine Schuld war')}
        </label>
      )}
      <label>
        {isRider ? t('Response to the rider', 'Antwort an den Fahrgast') : t('Response to the driver', 'Antwort an den Fahrer')}
        <textarea name="answer" required maxLength={500} rows={3} />
      </label>
    </Ask>
  );
}
