/** The payment of a trip: what the rider paid how, and what they got back. */
import { useEffect, useState } from 'preact/hooks';
import { download, get, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime, money, type Money } from '../../../shared/src/locale/format';
import { Row } from '../parts/row';
import { t, words } from '../locale/language';
import { problemText } from '../locale/problems';
import { may } from '../people/fleets/me';
import { BillingRows } from './billing';
import { Finished } from './moved';

type Intent = Schemas['IntentView'];

export function Payment({ trip, zone }: { trip: Schemas['OperatorTripView']; zone: string }) {
  const [payment, setPayment] = useState<Intent | null>();
  useEffect(() => {
    // A payment begins with the search for a driver.
    if (trip.state === 'SCHEDULED') return undefined;
    const stop = new AbortController();
    get('/v1/operator/trips/{id}/payment', { id: trip.id, signal: stop.signal }).then(setPayment, () => {
      if (!stop.signal.aborted) setPayment(null);
    });
    return () => stop.abort();
  }, [trip]);
  const rows: [string, Money | null | undefined][] = [
    // A correction changes only the payment.
    [t('Charge', 'Betrag'), payment?.charge ?? trip.charge],
    [t('Held on the card', 'Auf der Karte reserviert'), trip.payment_method === 'CARD' ? payment?.held : undefined],
    [t('Captured', 'Abgebucht'), payment?.captured],
    [t('Refunded', 'Erstattet'), payment?.refunded],
    [t('Outstanding', 'Noch offen'), payment?.owed],
  ];
  const shown = rows.filter(([name, amount]) => amount && (amount.amount_minor !== 0 || name === t('Charge', 'Betrag')));
  const card = payment?.card;
  return (
    <>
      <dl class="facts">
        <Row name={t('Paid by', 'Bezahlt mit')}>{card ? t(`${words(card.brand)} ending in ${card.last4}`, `${words(card.brand)}, endet auf ${card.last4}`) : words(trip.payment_method)}</Row>
        {trip.billing && <BillingRows billing={trip.billing} />}
        {payment && (
          <Row name={t('Status', 'Status')}>
            {words(payment.state)}
            {payment.decline_code && ` (${payment.decline_code.replaceAll('_', ' ')})`}
          </Row>
        )}
        {shown.map(([name, amount]) => (
          <Row key={name} name={name}>
            {money(amount)}
          </Row>
        ))}
      </dl>
      {trip.state === 'COMPLETED' && may('payments:read') && <Finished trip={trip} />}
      {payment === null && <p class="hint">{t('There is no payment for this trip yet.', 'Für diese Fahrt gibt es noch keine Zahlung.')}</p>}
      {payment && <Movements payment={payment} zone={zone} />}
      {payment?.disputes?.map((one) => one.respond_by && <Unanswered key={one.id} trip={trip.id} until={clockTime(one.respond_by, zone, 'date')} />)}
    </>
  );
}

/** A chargeback that is lost unless an operator answers it. */
function Unanswered({ trip, until }: { trip: string; until: string }) {
  const [problem, setProblem] = useState<string>();
  const save = () => {
    setProblem(undefined);
    download('GET', '/v1/operator/trips/{id}/evidence', 'evidence.html', { id: trip }).catch((error: unknown) => setProblem(problemText(error)));
  };
  return (
    <p data-level="2">
      {t(`Send the evidence to the payment processor by ${until}, or the chargeback is lost.`, `Schicken Sie dem Zahlungsdienst die Belege bis ${until}, sonst ist das Geld verloren.`)} <button onClick={save}>{t('Download the evidence', 'Belege herunterladen')}</button>
      {problem && <span role="alert"> {problem}</span>}
    </p>
  );
}

/** Tips, refunds and disputes. */
function Movements({ payment, zone }: { payment: Intent; zone: string }) {
  const time = (at: string | null) => at && clockTime(at, zone, 'date');
  const rows = [
    ...payment.charges.map((one) => ({ id: one.id, what: one.kind === 'TIP' ? t('Tip', 'Trinkgeld') : t('Remaining charge', 'Rest des Betrags'), state: one.state, amount: one.amount, more: time(one.created_at) })),
    ...payment.refunds.map((one) => ({ id: one.id, what: t('Refund', 'Erstattung'), state: one.state, amount: one.amount, more: `${one.reason}, ${time(one.created_at)}` })),
    ...(payment.disputes ?? []).map((one) => ({ id: one.id, what: t('Chargeback', 'Rückbelastung'), state: one.state, amount: one.amount, more: one.reason })),
  ];
  if (rows.length === 0) return null;
  return (
    <table class="movements">
      <caption class="unseen">{t('Tips, refunds and chargebacks', 'Trinkgelder, Erstattungen und Rückbelastungen')}</caption>
      <tbody>
        {rows.map((row) => (
          <tr key={row.id}>
            <th scope="row">{row.what}</th>
            <td>
              {words(row.state)} <small>{row.more}</small>
            </td>
            <td class="number">{money(row.amount)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
