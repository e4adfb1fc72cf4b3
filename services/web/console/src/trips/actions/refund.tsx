/** Refunds a trip in part or completely. What the rider has got back counts, also with an accepted objection. */
import { useState } from 'preact/hooks';
import { ApiError, get, post, type Schemas } from '../../../../shared/src/gateway/api';
import { decimalsOf } from '../../../../shared/src/locale/currency';
import { money, type Money } from '../../../../shared/src/locale/format';
import { parseAmount } from '../../parts/amount';
import { Ask, Reason, textOf } from '../../parts/ask';
import { Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { LOCALE, t } from '../../locale/language';

/** The refunds of a payment, without those that the processor declined. */
export const refundsOf = (payment: Schemas['IntentView']) => payment.refunds.filter((one) => one.state !== 'REFUSED');

export const sumOf = (refunds: Schemas['RefundView'][]) => refunds.reduce((sum, one) => sum + (one.amount?.amount_minor ?? 0), 0);

/** `11.82`, as an operator would type it. */
function fieldText({ amount_minor: minor, currency }: Money): string {
  const decimals = decimalsOf(currency);
  return (minor / 10 ** decimals).toLocaleString(LOCALE, { minimumFractionDigits: decimals, useGrouping: false, numberingSystem: 'latn' });
}

export function Refund({ trip, changed, close }: { trip: string; changed: () => void; close: () => void }) {
  const payment = useLoaded(trip, (stop) => get('/v1/operator/trips/{id}/payment', { id: trip, signal: stop }));
  const { charge, owed } = payment.value ?? {};
  const before = payment.value ? refundsOf(payment.value) : [];
  const paid: Money | undefined = charge ? { ...charge, amount_minor: charge.amount_minor - (owed?.amount_minor ?? 0) } : undefined;
  const refunded: Money | undefined = charge ? { ...charge, amount_minor: sumOf(before) } : undefined;
  const left: Money | undefined = paid && { ...paid, amount_minor: paid.amount_minor - sumOf(before) };
  const [typed, setTyped] = useState<string>();
  const text = typed ?? (left ? fieldText(left) : '');
  const entered = left && parseAmount(text, left.currency);
  const amount = left && entered && entered.amount_minor > 0 && entered.amount_minor <= left.amount_minor ? entered : undefined;
  const submit = async (fields: FormData) => {
    // Another operator can refund the trip, or accept an objection to it, while this dialog is open.
    const body = { reason: textOf(fields, 'reason'), clawback: fields.has('clawback'), refunded: refunded ?? null, ...(amount && { amount }) };
    await post('/v1/operator/trips/{id}/refund', body, { id: trip })
      .catch((error: unknown) => {
        // If the answer was lost, the same request can be repeated. With another sum of refunds it would refund a second time.
        if (!(error instanceof ApiError && error.isOpen)) payment.reload();
        throw error;
      })
      .finally(changed);
    return t(`${money(amount)} refunded to the rider.`, `Der Fahrgast bekommt ${money(amount)} zurück.`);
  };
  return (
    <Ask title={t('Refund the trip', 'Fahrt erstatten')} action={amount ? t(`Refund ${money(amount)}`, `${money(amount)} erstatten`) : t('Refund', 'Erstatten')} submit={submit} close={close} isReady={!!amount}>
      {!payment.value ? (
        <Waiting problem={payment.problem} reload={payment.reload} />
      ) : left && left.amount_minor > 0 ? (
        <>
          <p>{t(`The rider paid ${money(paid)}.`, `Der Fahrgast hat ${money(paid)} gezahlt.`)}</p>
          {before.map((one) => (
            <p key={one.id}>{t(`${money(one.amount)} already refunded: ${one.reason}`, `Erstattet wurden ${money(one.amount)}: ${one.reason}`)}</p>
          ))}
          <label>
            {t('Amount', 'Betrag')}
            <span class="amount">
              <input name="amount" inputMode="decimal" autocomplete="off" required value={text} aria-invalid={!amount} onInput={(event) => setTyped(event.currentTarget.value)} onFocus={(event) => event.currentTarget.select()} />
              {left.currency}
            </span>
            <small class="hint" data-level={amount ? 0 : 2} role="status">
              {entered || !text.trim() ? t(`At most ${money(left)}`, `Höchstens ${money(left)}`) : t(`Enter an amount such as ${fieldText(left)}.`, `Geben Sie einen Betrag wie ${fieldText(left)} ein.`)}
            </small>
          </label>
          <Reason name="reason" hint={t('Shown to the rider.', 'Der Fahrgast sieht ihn.')} />
          <label class="choice">
            <input type="checkbox" name="clawback" /> {t('Deduct the driver’s share', 'Der Fahrer trägt seinen Anteil')}
          </label>
        </>
      ) : (
        <p>{t('There is nothing left to refund.', 'Es gibt nichts mehr zu erstatten.')}</p>
      )}
    </Ask>
  );
}
