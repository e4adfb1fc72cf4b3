/** One trip of the rider: a booked one, which can be cancelled, or an earlier one with its payment. */
import { useEffect, useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { LoadingRows } from '../../../shared/src/page/lazy';
import { amount, when } from '../../../shared/src/locale/local';
import { ObjectionTo } from '../../../shared/src/trip/objection';
import { persistently } from '../../../shared/src/gateway/persistent';
import { Problem } from '../../../shared/src/page/problem';
import { problemText } from '../../../shared/src/locale/problems';
import { rideMarks, useRoute } from '../../../shared/src/places/route';
import { Screen } from '../../../shared/src/page/screen';
import { stateName } from '../../../shared/src/trip/trip-states';
import { Receipt, Tip, usePayment } from './after';
import { BookedTrip } from './booked';
import { CancelDialog } from './cancel-dialog';
import { OwnNote } from './current';
import { Block, endedText, Included } from './ended';
import { Icon } from '../parts/icon';
import { PageFrame } from '../parts/page';
import { Rating } from './rating';
import { Ready } from './ready';
import { booked, cityOf, endedWithin, hasEnded, type Trip } from './rides';
import { t } from '../texts';
import { cardName } from '../payment/wallet';
import { fareOf, TripWay } from '../places/way';

/** For how many days after the trip the rider can object to what they paid. */
const OBJECTION_DAYS = 30;

export function TripPage({ id, city }: { id: string; city: City }) {
  const [loaded, setLoaded] = useState<Trip>();
  const [problem, setProblem] = useState<string>();
  const [isCancelling, setCancelling] = useState(false);
  const [notice, setNotice] = useState<string>();
  const version = booked.value.find((one) => one.id === id)?.version;
  const [round, setRound] = useState(0);
  useEffect(() => {
    setProblem(undefined);
    persistently(() => get('/v1/trips/{id}', { id })).then(
      setLoaded,
      (error) => setProblem(problemText(error)),
    );
  }, [id, version, round]);
  const { line, show } = useRoute(loaded?.city ?? city.id, loaded?.pickup, loaded?.dropoff, loaded?.stops);
  const failed = problem && <Problem text={problem} again={() => setRound(round + 1)} />;
  if (!loaded) {
    return (
      <PageFrame title={t().trip} back="/ride/trips">
        {failed ?? <LoadingRows />}
      </PageFrame>
    );
  }
  const home = cityOf(loaded, city);
  return (
    <Screen
      label={t().trip}
      map={{ city: home, marks: rideMarks(loaded, line), line, show }}
      bar={
        <a class="button icon" href={loaded.state === 'SCHEDULED' ? '/ride/' : '/ride/trips'} aria-label={t().back}>
          <Icon name="back" />
        </a>
      }
    >
      <h1>{when(loaded.pickup_at ?? loaded.created_at!, home.time_zone, 'moment')}</h1>
      {/* The trip has changed since the page was loaded. */}
      {failed}
      {notice && <p role="alert">{notice}</p>}
      {loaded.state !== 'COMPLETED' && !loaded.promise && <p class="hint">{hasEnded(loaded) ? endedText(loaded) : loaded.state === 'SCHEDULED' ? (loaded.waits_for_call ? t().waitsForCall : t().bookedText) : stateName(loaded.state)}</p>}
      {loaded.passenger && <p>{t().rideFor(loaded.passenger.name)}</p>}
      <TripWay city={home} trip={loaded} />
      {hasEnded(loaded) ? <Paid trip={loaded} /> : <p class="total">{fareOf(loaded)}</p>}
      {!hasEnded(loaded) && loaded.billing && <p class="hint">{t().onAccount}</p>}
      {hasEnded(loaded) && loaded.driver && <Block trip={loaded.id} me="rider" />}
      {loaded.state === 'SCHEDULED' && <Ready trip={loaded} />}
      {loaded.state === 'SCHEDULED' && <OwnNote trip={loaded} />}
      {loaded.state === 'SCHEDULED' && <BookedTrip city={home} trip={loaded} moved={setLoaded} say={setNotice} />}
      {loaded.state === 'SCHEDULED' && (
        <button class="danger" onClick={() => setCancelling(true)}>
          {t().cancelTrip}
        </button>
      )}
      {isCancelling && <CancelDialog city={home} trip={loaded} close={() => setCancelling(false)} />}
    </Screen>
  );
}

function Paid({ trip }: { trip: Trip }) {
  const price = trip.charge ?? trip.cancellation?.fee;
  const isFree = !price || price.amount_minor === 0;
  const payment = usePayment(isFree ? undefined : trip.id);
  if (isFree) return <p>{t().nothingToPay}</p>;
  const lines: [string, Schemas['MoneyView'] | null | undefined][] = [
    [t().refunded, payment?.refunded],
    [t().owed, payment?.owed],
  ];
  return (
    <>
      <p class="total">{amount(price)}</p>
      <Included trip={trip} />
      <dl class="facts">
        <dt>{t().paidWith}</dt>
        <dd>{payment ? (payment.method === 'CASH' || payment.method === 'TERMINAL' || payment.method === 'ACCOUNT' ? t()[payment.method] : payment.card ? cardName(payment.card) : t().card) : <span class="loading words" />}</dd>
        {lines.map(
          ([label, value]) =>
            (value?.amount_minor ?? 0) > 0 && [<dt key={label}>{label}</dt>, <dd key={`${label} amount`}>{amount(value)}</dd>],
        )}
      </dl>
      {trip.state === 'COMPLETED' && <Rating trip={trip} />}
      {trip.state === 'COMPLETED' && <Tip trip={trip} />}
      {!trip.billing && <Receipt trip={trip} />}
      <ObjectionTo trip={trip.id} isOver={!endedWithin(OBJECTION_DAYS, trip)} />
    </>
  );
}
