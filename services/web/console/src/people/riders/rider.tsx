/** One rider: their trips, what they owe and have paid, and their rights to their data. */
import { useEffect, useState } from 'preact/hooks';
import { get, post, put, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money, type Money } from '../../../../shared/src/locale/format';
import { isAdministrator, isOfHouse, may } from '../fleets/me';
import type { LiveCity } from '../../live/feed';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, Reason, textOf } from '../../parts/ask';
import { History } from '../../parts/history';
import { Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { SendMessage } from '../../parts/message';
import { Named } from '../../parts/name';
import { nameChanged, riderName, unnamedRider } from '../../parts/data/names';
import { ChangePhone } from '../../parts/phone';
import { Privacy } from '../../parts/privacy';
import { book } from '../../search/commands';
import { shownCaller } from '../../search/wish';
import { PersonTrips } from '../../trips/list/of-person';
import { t, wordsWithin } from '../../locale/language';
import './riders.css';

interface Props {
  id: string;
  city: LiveCity;
}

/** The rider's account and name. Riders of another sign-in service have no account here. */
function useContact(id: string) {
  const { value: contact, problem, reload } = useLoaded(id, (stop) => get('/v1/operator/riders/{id}', { id, signal: stop }));
  const name = contact ? (contact.name ?? unnamedRider(contact.phone)) : riderName(id);
  const phone = contact?.phone;
  useEffect(() => {
    shownCaller.value = phone ? { name, phone } : undefined;
    return () => {
      shownCaller.value = undefined;
    };
  }, [name, phone]);
  const changed = () => {
    reload();
    nameChanged('riders', id);
  };
  return { id, contact, name, problem: problem?.status === 404 ? undefined : problem, reload, changed };
}

type Contact = ReturnType<typeof useContact>;

export function RiderPage({ id, city }: Props) {
  const rider = useContact(id);
  return (
    <main class="page">
      <div class="page-head">
        <a class="back" href="/console/riders">
          {t('All riders', 'Alle Fahrgäste')}
        </a>
        <h1 translate={false}>
          <Named text={rider.name} />
        </h1>
        <PhoneLink {...rider} />
        <span class="actions">
          <Actions {...rider} />
        </span>
      </div>
      {rider.problem && <Waiting problem={rider.problem} reload={rider.reload} />}
      <div class="columns even">
        <Parts id={id} city={city} />
      </div>
    </main>
  );
}

/** The same beside the list of riders. */
export function RiderDetails({ id, city }: Props) {
  const rider = useContact(id);
  return (
    <>
      <div class="card part rider-head">
        <h2 translate={false}>
          <Named text={rider.name} />
        </h2>
        {rider.contact && (
          <p>
            <PhoneLink {...rider} />
          </p>
        )}
        {rider.problem && <Waiting problem={rider.problem} reload={rider.reload} />}
        <div class="rider-actions">
          <Actions {...rider} />
        </div>
      </div>
      <Parts id={id} city={city} />
    </>
  );
}

function PhoneLink({ contact }: Contact) {
  if (!contact || !may('trips:write')) return null;
  return contact.phone ? <a href={`tel:${contact.phone}`}>{contact.phone}</a> : <span class="badge">{t('No phone number', 'Keine Telefonnummer')}</span>;
}

function Actions({ id, contact, name, changed }: Contact) {
  const [dialog, setDialog] = useState<'name' | 'phone' | 'message'>();
  const close = () => setDialog(undefined);
  if (!may('trips:write')) return null;
  return (
    <>
      {contact?.phone && (
        <button class="main" onClick={() => book({ phone: contact.phone })}>
          {t('Book a ride', 'Fahrt bestellen')}
        </button>
      )}
      <button onClick={() => setDialog('message')}>{t('Message…', 'Nachricht…')}</button>
      {contact && <button onClick={() => setDialog('name')}>{t('Name…', 'Name…')}</button>}
      {contact && isOfHouse() && <button onClick={() => setDialog('phone')}>{t('Phone number…', 'Telefonnummer…')}</button>}
      {dialog === 'name' && <ChangeName id={id} name={contact?.name ?? ''} changed={changed} close={close} />}
      {dialog === 'phone' && contact && <ChangePhone kind="riders" id={id} phone={contact.phone} name={name} changed={changed} close={close} />}
      {dialog === 'message' && <SendMessage to="rider" id={id} close={close} />}
    </>
  );
}

function Parts({ id, city }: Props) {
  const zone = city.city.time_zone;
  return (
    <>
      <PersonTrips filter={{ rider: id }} city={city} />
      {isOfHouse() && (
        <div class="stack">
          {may('payments:read') && <Debts rider={id} />}
          {may('payments:read') && <DebtPayments rider={id} zone={zone} />}
          {may('audit:read') && <History account={`riders/${id}`} zone={zone} />}
          {isAdministrator() && (
            <Part title={t('Personal data', 'Daten der Person')}>
              <Privacy kind="riders" id={id} />
            </Part>
          )}
        </div>
      )}
    </>
  );
}

function ChangeName({ id, name, changed, close }: { id: string; name: string; changed: () => void; close: () => void }) {
  const submit = async (fields: FormData) => {
    await put('/v1/operator/riders/{id}/name', { name: textOf(fields, 'name') }, { id }).finally(changed);
    return t('Name saved.', 'Der Name ist gespeichert.');
  };
  return (
    <Ask title={t('Rider’s name', 'Name des Fahrgasts')} action={t('Save', 'Speichern')} submit={submit} close={close}>
      <label>
        {t('Name', 'Name')}
        <input name="name" maxLength={100} autocomplete="off" defaultValue={name} />
        <small class="hint">{t('Shown to operators in trip lists and when the rider calls.', 'Die Zentrale sieht ihn in Listen von Fahrten, und wenn der Fahrgast anruft.')}</small>
      </label>
    </Ask>
  );
}

function Debts({ rider }: { rider: string }) {
  const loaded = useLoaded(rider, async (stop) => (await get('/v1/operator/riders/{id}/debts', { id: rider, signal: stop })).debts);
  const debts = loaded.value;
  return (
    <Part title={t('Outstanding balance', 'Offene Beträge')}>
      {!debts ? (
        <Waiting problem={loaded.problem} reload={loaded.reload} />
      ) : debts.length === 0 ? (
        <p class="empty">{t('The rider owes nothing.', 'Der Fahrgast schuldet nichts.')}</p>
      ) : (
        <p>
          <strong data-level="2">{debts.map((debt) => money(debt)).join(' + ')}</strong>
          <br />
          {t('The rider owes this for rides where their card was declined. They can pay it in their app.', 'Das schuldet der Fahrgast für Fahrten, nach denen die Karte abgelehnt wurde. Es wird in der App bezahlt.')}
        </p>
      )}
    </Part>
  );
}

type Payment = Schemas['DebtPaymentView'];

function DebtPayments({ rider, zone }: { rider: string; zone: string }) {
  const [chosen, setChosen] = useState<Payment>();
  const loaded = useLoaded(
    rider,
    async (stop) => (await get('/v1/operator/riders/{id}/debt-payments', { id: rider, signal: stop })).payments,
  );
  const payments = loaded.value;
  if (payments?.length === 0) return null;
  return (
    <Part title={t('Settled balances', 'Bezahlte Beträge')}>
      {!payments && <Waiting problem={loaded.problem} reload={loaded.reload} />}
      <ul class="things">
        {payments?.map((payment) => (
          <li key={payment.id}>
            <b>{money(payment.amount)}</b> {payment.paid_at && clockTime(payment.paid_at, zone, 'date')}
            {payment.refunds.map((refund) => (
              <small key={refund.id}>
                {t(`${money(refund.amount)} refunded (${wordsWithin(refund.state)}): ${refund.reason}`, `${money(refund.amount)} erstattet (${wordsWithin(refund.state)}): ${refund.reason}`)}
              </small>
            ))}
            {payment.disputes.map((dispute) => (
              <small key={dispute.id} data-level="2">
                {t('Chargeback:', 'Rückbelastung:')} {money(dispute.amount)}, {wordsWithin(dispute.reason)}
              </small>
            ))}
            {left(payment).amount_minor > 0 && may('payments:write') && <button onClick={() => setChosen(payment)}>{t('Refund…', 'Erstatten…')}</button>}
          </li>
        ))}
      </ul>
      {chosen && <RefundPayment payment={chosen} changed={loaded.reload} close={() => setChosen(undefined)} />}
    </Part>
  );
}

function refundedOf(payment: Payment): Money {
  const refunds = payment.refunds.filter((refund) => refund.state !== 'REFUSED');
  return { currency: payment.amount?.currency ?? 'USD', amount_minor: refunds.reduce((sum, refund) => sum + (refund.amount?.amount_minor ?? 0), 0) };
}

/** What can still be refunded. */
function left(payment: Payment): Money {
  const refunded = refundedOf(payment);
  return { ...refunded, amount_minor: (payment.amount?.amount_minor ?? 0) - refunded.amount_minor };
}

function RefundPayment({ payment, changed, close }: { payment: Payment; changed: () => void; close: () => void }) {
  const all = left(payment);
  const submit = async (fields: FormData) => {
    const amount = amountIn(fields, 'amount', all.currency);
    // Somebody else can refund it while this dialog is open, or this operator in a request whose answer was lost.
    const body = { reason: textOf(fields, 'reason'), refunded: refundedOf(payment), ...(amount && { amount }) };
    await post('/v1/operator/debt-payments/{id}/refund', body, { id: payment.id }).finally(changed);
    return t(`${money(amount ?? all)} refunded to the rider.`, `Der Fahrgast bekommt ${money(amount ?? all)} zurück.`);
  };
  return (
    <Ask title={t('Refund a settled balance', 'Bezahlten Betrag erstatten')} action={t('Refund', 'Erstatten')} submit={submit} close={close}>
      <p>{t('The platform covers the refund, and the rider does not owe the amount again.', 'Die Plattform trägt es, und der Fahrgast schuldet den Betrag nicht noch einmal.')}</p>
      <AmountField name="amount" label={t('Amount', 'Betrag')} currency={all.currency} hint={t(`Leave it empty to refund ${money(all)}.`, `Leer lassen, um ${money(all)} zu erstatten.`)} />
      <Reason name="reason" max={500} />
    </Ask>
  );
}
