/** The end of a trip: what the driver has earned and collects, or why the trip is gone. */
import { amount, minutes } from '../../../shared/src/locale/local';
import { ObjectionTo } from '../../../shared/src/trip/objection';
import { texts } from '../../../shared/src/locale/texts';
import { costName } from './complete';
import type { Shift, Trip } from '../shift/shift';
import { Block, Conversation, Receipt } from './trip-parts';

const t = texts(
  {
    completed: 'Ride completed',
    earned: 'You earned',
    collect: (sum: string) => `Collect ${sum} in cash`,
    card: 'The rider has paid by card.',
    unpaid: (sum: string) => `The rider owes ${sum}. The office knows.`,
    account: 'This ride is on account. Collect nothing.',
    terminal: (sum: string) => `${sum} paid by card in the car`,
    including: (costs: string) => `Including ${costs}.`,
    rounded: 'Rounded to the smallest coin.',
    cancelled: 'The trip was cancelled',
    taken: 'The trip went to another driver',
    takenText: 'No action is needed.',
    RIDER: 'The rider cancelled it.',
    OPERATOR: 'The office ended it.',
    fee: (sum: string) => `The rider pays a fee of ${sum}.`,
    waived: (sum: string) => `The fee of ${sum} is waived, because your GPS track does not show that you arrived and waited.`,
    estimated: (time: string) => `Your GPS track has a gap of ${time}. That part of the distance is estimated.`,
    endedFar: 'The ride ended far from its destination. The office will check the fare.',
    reportedLate: (sum: string) => `Waiting worth ${sum} is free, because the rider heard of your arrival late. The office knows.`,
    unpriced: 'The fare depends on the distance, and appears when you have a connection again.',
    changed: (sum: string) => `The price or payment has changed. Without a connection you saw ${sum}. Call the office if you have collected that.`,
    offline: 'You are offline and receive no more requests.',
    next: 'Continue',
  },
  {
    completed: 'Fahrt beendet',
    earned: 'Sie haben verdient',
    collect: (sum) => `Kassieren Sie ${sum} bar`,
    card: 'Der Fahrgast hat mit Karte bezahlt.',
    unpaid: (sum) => `Der Fahrgast schuldet ${sum}. Die Zentrale weiß Bescheid.`,
    account: 'Diese Fahrt geht auf Rechnung. Kassieren Sie nichts.',
    terminal: (sum) => `${sum} mit Karte im Wagen bezahlt`,
    including: (costs) => `Einschließlich ${costs}.`,
    rounded: 'Auf die kleinste Münze gerundet.',
    cancelled: 'Der Auftrag wurde storniert',
    taken: 'Der Auftrag ging an einen anderen Fahrer',
    takenText: 'Sie müssen nichts tun.',
    RIDER: 'Der Fahrgast hat ihn storniert.',
    OPERATOR: 'Die Zentrale hat ihn beendet.',
    fee: (sum) => `Der Fahrgast zahlt eine Gebühr von ${sum}.`,
    waived: (sum) => `Die Gebühr von ${sum} entfällt, weil Ihre GPS-Daten nicht zeigen, dass Sie gekommen sind und gewartet haben.`,
    estimated: (time) => `Für ${time} fehlen Ihre GPS-Daten. Dieser Teil der Strecke ist geschätzt.`,
    endedFar: 'Die Fahrt endete weit vom Ziel entfernt. Die Zentrale prüft den Preis.',
    reportedLate: (sum) => `Wartezeit für ${sum} entfällt, weil der Fahrgast erst später von Ihrer Ankunft erfahren hat. Die Zentrale weiß Bescheid.`,
    unpriced: 'Der Preis hängt von der Strecke ab. Er erscheint, sobald Sie wieder Verbindung haben.',
    changed: (sum) => `Preis oder Zahlungsart haben sich geändert. Ohne Verbindung haben Sie ${sum} gesehen. Rufen Sie die Zentrale an, wenn Sie das kassiert haben.`,
    offline: 'Sie sind offline und bekommen keine Aufträge mehr.',
    next: 'Weiter',
  },
);

const isPaidInCar = ({ payment_method: method }: Trip) => method === 'CASH' || method === 'TERMINAL';

export function Ended({ shift, trip }: { shift: Shift; trip: Trip }) {
  const isCompleted = trip.state === 'COMPLETED';
  const { cancellation, evidence } = trip;
  const title = isCompleted ? t().completed : cancellation ? t().cancelled : t().taken;
  const pay = shift.pay.value;
  const by = cancellation?.by;
  const isSent = !shift.unsentEnd.value;
  const shown = shift.shownEnd.value;
  const hasChanged = isCompleted && shown?.id === trip.id && !!shown.charge && (shown.charge.amount_minor !== trip.charge?.amount_minor || shown.payment_method !== trip.payment_method);
  const hasMet = isSent && !trip.is_street_ride && (isCompleted || cancellation?.reason === 'NO_SHOW');
  return (
    <section class="work" data-state={trip.state} aria-labelledby="ended">
      <div role="status">
        <h1 id="ended">{title}</h1>
      </div>
      {hasChanged && <p role="alert">{t().changed(amount(shown.charge))}</p>}
      {/* Cash first: the rider is still in the car. */}
      {isCompleted && <Payment trip={trip} />}
      {isCompleted && pay?.trip === trip.id && pay.amount && (
        <p class="pay">
          <span>{t().earned}</span>
          <strong>{amount(pay.amount)}</strong>
        </p>
      )}
      {(by === 'RIDER' || by === 'OPERATOR') && <p>{t()[by]}</p>}
      {!!cancellation?.fee?.amount_minor && <p>{t().fee(amount(cancellation.fee))}</p>}
      {evidence?.waived && <p>{t()[isCompleted && !evidence.away_s ? 'reportedLate' : 'waived'](amount(evidence.waived))}</p>}
      {evidence?.finding === 'ESTIMATED' && <p class="hint">{t().estimated(minutes(evidence.missing_s))}</p>}
      {evidence?.finding === 'ENDED_FAR' && <p class="hint">{t().endedFar}</p>}
      {!isCompleted && !cancellation && <p>{t().takenText}</p>}
      {!shift.isOnline.value && <p class="hint">{t().offline}</p>}
      {isSent && isCompleted && isPaidInCar(trip) && !trip.unpaid && <Receipt trip={trip.id} />}
      {isSent && isCompleted && !trip.is_street_ride && <Conversation trip={trip.id} me="driver" name={trip.passenger_name} />}
      {isSent && (isCompleted || cancellation) && <ObjectionTo trip={trip.id} />}
      {hasMet && <Block trip={trip.id} me="driver" />}
      <div class="action">
        <button class="main step" disabled={!isSent} onClick={() => shift.closeEnded()}>
          {t().next}
        </button>
      </div>
    </section>
  );
}

function Payment({ trip }: { trip: Trip }) {
  if (!trip.charge && isPaidInCar(trip)) return <p>{t().unpriced}</p>;
  if (trip.unpaid) return <p>{t().unpaid(amount(trip.unpaid))}</p>;
  const sum = amount(trip.charge);
  const costs = trip.extras.map((extra) => `${costName(extra.label)} ${amount(extra.amount)}`).join(', ');
  const details = [costs && t().including(costs), !!trip.rounding?.amount_minor && t().rounded].filter(Boolean).join(' ');
  return (
    <>
      {trip.payment_method === 'CARD' && <p>{t().card}</p>}
      {trip.payment_method === 'ACCOUNT' && <p class="collect">{t().account}</p>}
      {isPaidInCar(trip) && <p class="collect">{trip.payment_method === 'CASH' ? t().collect(sum) : t().terminal(sum)}</p>}
      {details && <p class="hint">{details}</p>}
    </>
  );
}
