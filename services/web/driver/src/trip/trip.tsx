/** The trip that the driver has, from the way to the rider to the end of the ride. One large button leads to the next step. */
import { useEffect, useState } from 'preact/hooks';
import { get } from '../../../shared/src/gateway/api';
import { cityNow, type Place } from '../../../shared/src/gateway/cities';
import { duration } from '../../../shared/src/locale/format';
import { amount, minutes, when } from '../../../shared/src/locale/local';
import { MeetingPoint } from '../../../shared/src/places/meeting-point';
import { useRoute, walkM } from '../../../shared/src/places/route';
import { texts } from '../../../shared/src/locale/texts';
import { PaidWaiting } from '../../../shared/src/trip/paid-waiting';
import { inCash } from './bill';
import { Complete } from './complete';
import { Confirm } from '../parts/confirm';
import { EditNotice } from './edit-notice';
import { useFold } from './fold';
import { isUnguided } from '../guidance/guide';
import { Icon } from '../parts/icon';
import { LastRide } from './last-ride';
import { isNear } from './near';
import { Needs } from './needs';
import { Note } from './note';
import { Counts, Destination, Stops } from './order';
import { OtherAppLink } from './other-app';
import { PlaceName } from './place-name';
import { currentPosition, position } from '../shift/position';
import type { Shift, Trip } from '../shift/shift';
import { leaveStop, stopsLeft, targetOf } from './target';
import { ChangeDestination, Conversation } from './trip-parts';
import { WayLeft } from './way-left';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    toRider: 'Drive to the rider',
    atPickup: 'You are at the pickup',
    withRider: 'Drive to the destination',
    navigate: 'Navigate',
    otherApp: 'Other app',
    inOtherApp: 'Navigate in other app',
    more: 'More about this trip',
    lastRide: 'Last ride',
    arrived: 'I have arrived',
    code: 'Rider’s start code',
    start: 'Start the ride',
    toStop: 'Drive to the stop',
    riding: 'Passenger on board',
    nextStop: 'On to the next stop',
    lastStop: 'On to the destination',
    stopWait: (time: string) => `Wait here for ${time}`,
    passenger: 'Passenger',
    redirected: 'The destination has changed. Tap to acknowledge.',
    afterwards: 'Next',
    noShow: 'No-show',
    noShowIn: (time: string) => `Available in ${time}`,
    noShowQuestion: 'Report a no-show? The rider pays a fee, and the trip ends.',
    noShowWithoutFee: 'Your GPS track does not show that you waited at the pickup, so the rider pays no fee. If you did wait, call the office first.',
    giveBack: 'Release job',
    giveBackQuestion: 'This trip goes to another driver, and will not be offered to you again.',
    pickupAt: (time: string) => `Pickup at ${time}`,
    waiting: (time: string) => `Waiting for ${time}`,
    cash: (sum: string) => `Cash: ${sum}`,
    cashByMeter: 'Pays in cash',
    terminal: 'Card in the car',
    account: 'On account: collect nothing',
  },
  {
    toRider: 'Zum Fahrgast fahren',
    atPickup: 'Sie sind am Abholort',
    withRider: 'Zum Ziel fahren',
    navigate: 'Navigation',
    otherApp: 'Andere App',
    inOtherApp: 'Navigation: andere App',
    more: 'Mehr zu diesem Auftrag',
    lastRide: 'Letzte Fahrt',
    arrived: 'Ich bin da',
    code: 'Code des Fahrgasts',
    start: 'Fahrt beginnen',
    toStop: 'Zum Zwischenhalt fahren',
    riding: 'Fahrgast an Bord',
    nextStop: 'Weiter zum nächsten Halt',
    lastStop: 'Weiter zum Ziel',
    stopWait: (time) => `Hier ${time} warten`,
    passenger: 'Fahrgast',
    redirected: 'Das Ziel hat sich geändert. Tippen Sie hier, wenn Sie es gesehen haben.',
    afterwards: 'Danach',
    noShow: 'Fehlfahrt',
    noShowIn: (time) => `Möglich in ${time}`,
    noShowQuestion: 'Fehlfahrt melden? Der Fahrgast zahlt eine Gebühr, und der Auftrag endet.',
    noShowWithoutFee: 'Ihre GPS-Daten zeigen nicht, dass Sie am Abholort gewartet haben. Der Fahrgast zahlt deshalb keine Gebühr. Wenn Sie gewartet haben, rufen Sie zuerst die Zentrale an.',
    giveBack: 'Auftrag zurückgeben',
    giveBackQuestion: 'Ein anderer Fahrer bekommt diesen Auftrag. Sie können ihn nicht wieder bekommen.',
    pickupAt: (time) => `Abholung um ${time}`,
    waiting: (time) => `Wartezeit ${time}`,
    cash: (sum) => `Bar: ${sum}`,
    cashByMeter: 'Zahlt bar',
    terminal: 'Karte im Wagen',
    account: 'Auf Rechnung: nichts kassieren',
  },
);

export function TripPanel({ shift, trip }: { shift: Shift; trip: Trip }) {
  const { city } = shift;
  const isRiding = trip.state === 'IN_PROGRESS';
  const target = targetOf(trip);
  const stops = stopsLeft(trip);
  const isAtStops = isRiding && stops.length > 0;
  const { line } = useRoute(city.id, trip.pickup, trip.dropoff);
  const kerb = isAtStops ? undefined : isRiding ? line.at(-1) : line[0];
  const isThere = !target.at || isNear(position.value, [target.at, kerb]);
  // The buttons keep their places, so that none moves below a finger.
  const stepClass = isThere ? 'main step' : 'step';
  const guidance = shift.guide.guidance.value;
  const needsOtherApp = !!guidance && isUnguided(guidance) && !isThere;
  const { section, isFolded, toggle } = useFold(!!guidance && !isThere, guidance?.leg.key ?? trip.state);
  const navigate = target.at && <Navigate to={walkM(target.at, kerb) ? kerb! : target.at} isMain={needsOtherApp} />;
  return (
    <section class="work on-trip" data-state={trip.state} data-folded={isFolded} aria-labelledby="trip-title" ref={section}>
      {guidance && !isThere && <button class="handle" aria-label={t().more} aria-expanded={!isFolded} onClick={toggle} />}
      <header>
        <div role="status">
          <h1 id="trip-title">{titleOf(trip, isAtStops)}</h1>
        </div>
        {guidance && !isThere && <WayLeft guidance={guidance} />}
      </header>
      {shift.redirected.value === trip.id && (
        <div role="alert">
          <button class="warning" onClick={() => shift.closeRedirected()}>
            {t().redirected}
          </button>
        </div>
      )}
      <EditNotice shift={shift} trip={trip.id} />
      <PlaceName city={city} at={target.at} chosen={target.chosen} />
      {!isRiding && trip.passenger_name && (
        <p>
          {t().passenger}: <strong translate={false}>{trip.passenger_name}</strong>
        </p>
      )}
      <div class="particulars">
        <Facts shift={shift} trip={trip} isThere={isThere} />
        {!isRiding && <Counts order={trip} />}
        <Needs city={city} ids={trip.needs} />
      </div>
      {(isThere || !guidance) && <PaidWaiting trip={trip} zone={city.time_zone} />}
      <Note text={[target.chosen?.note, trip.note_to_driver].filter(Boolean).join('\n')} />
      <MeetingPoint city={city} end={isRiding ? 'dropoff' : 'pickup'} place={target.at} stop={kerb} />
      {trip.state === 'ARRIVED' ? (
        <StartRide shift={shift} trip={trip} />
      ) : (
        (!isRiding || isAtStops) && (
          <div class="steps">
            {navigate}
            {!isRiding && <Arrive shift={shift} trip={trip} look={stepClass} />}
            {isAtStops && (
              <button class={stepClass} onClick={() => leaveStop(trip)}>
                {stops.length > 1 ? t().nextStop : t().lastStop}
              </button>
            )}
          </div>
        )
      )}
      {(!isRiding || isAtStops) && <div class="fold" />}
      {isRiding && <Complete shift={shift} trip={trip} look={isAtStops ? '' : stepClass} beside={!isAtStops && navigate} isDriving={!isThere} />}
      {(isAtStops || trip.state === 'ARRIVED') && (
        <div class="afterwards">
          <h2>{t().afterwards}</h2>
          <Stops city={city} stops={isRiding ? stops.slice(1) : stops} />
          <Destination city={city} order={trip} />
        </div>
      )}
      {trip.state !== 'EN_ROUTE' && <ChangeDestination shift={shift} trip={trip} />}
      {!trip.is_street_ride && <Conversation trip={trip.id} me="driver" name={trip.passenger_name} />}
      <LastRide shift={shift} />
      {!isRiding && <WaysOut shift={shift} trip={trip} />}
    </section>
  );
}

/** Another app is the main button only where this one cannot guide. */
function Navigate({ to, isMain }: { to: Place; isMain: boolean }) {
  return (
    <OtherAppLink to={to} look={isMain ? 'button main step' : 'button step other-app'} label={isMain ? undefined : t().inOtherApp}>
      {isMain ? (
        t().navigate
      ) : (
        <>
          <Icon name="leave" />
          {t().otherApp}
        </>
      )}
    </OtherAppLink>
  );
}

function titleOf(trip: Trip, isAtStops: boolean): string {
  if (trip.state === 'EN_ROUTE') return t().toRider;
  if (trip.state === 'ARRIVED') return t().atPickup;
  if (isAtStops) return t().toStop;
  return trip.dropoff ? t().withRider : t().riding;
}

function Facts({ shift, trip, isThere }: { shift: Shift; trip: Trip; isThere: boolean }) {
  useEverySecond();
  const isRiding = trip.state === 'IN_PROGRESS';
  const waitS = isRiding && isThere ? stopsLeft(trip)[0]?.wait_s : undefined;
  const fare = trip.meter ? null : trip.fare;
  const cash = fare && { ...fare, amount_minor: inCash(fare.amount_minor + (trip.waiting_fee?.amount_minor ?? 0), shift.city.cash_step_minor) };
  const facts = [
    trip.pickup_at && !isRiding && t().pickupAt(when(trip.pickup_at, shift.city.time_zone)),
    trip.state === 'ARRIVED' && trip.arrived_at && t().waiting(duration(cityNow() - Date.parse(trip.arrived_at))),
    waitS && t().stopWait(minutes(waitS)),
    trip.payment_method === 'CASH' && (cash ? t().cash(amount(cash)) : t().cashByMeter),
    trip.payment_method === 'TERMINAL' && t().terminal,
    trip.payment_method === 'ACCOUNT' && t().account,
    trip.state !== 'ARRIVED' && !shift.isOnline.value && t().lastRide,
  ].filter((fact) => typeof fact === 'string');
  return facts.length > 0 ? <p class="facts">{facts.join(' · ')}</p> : null;
}

function Arrive({ shift, trip, look }: { shift: Shift; trip: Trip; look: string }) {
  const { isBusy, problem, run } = useAction();
  const arrive = async () => {
    const at = currentPosition();
    await shift.outbox.add('arrive', trip.id, { position: { lat: at.lat, lon: at.lon }, accuracy_m: at.accuracy_m });
  };
  return (
    <>
      {problem && <p role="alert">{problem}</p>}
      <button class={look} disabled={isBusy} onClick={() => run(arrive)}>
        {t().arrived}
      </button>
    </>
  );
}

function StartRide({ shift, trip }: { shift: Shift; trip: Trip }) {
  const { isBusy, problem, run } = useAction();
  const [code, setCode] = useState('');
  return (
    <form
      class="steps"
      onSubmit={(event) => {
        event.preventDefault();
        run(() => shift.outbox.add('start', trip.id, { code }));
      }}
    >
      {trip.needs_code && (
        <label>
          {t().code}
          <input
            class="code"
            name="code"
            inputMode="numeric"
            autocomplete="off"
            pattern="[0-9]{4}"
            maxLength={4}
            required
            value={code}
            aria-invalid={!!problem}
            onInput={(event) => setCode(event.currentTarget.value.replace(/\D/g, ''))}
          />
        </label>
      )}
      {problem && <p role="alert">{problem}</p>}
      <button class="main step" disabled={isBusy || (trip.needs_code && code.length < 4)}>
        {t().start}
      </button>
    </form>
  );
}

/** How a driver ends a trip before the ride starts. */
function WaysOut({ shift, trip }: { shift: Shift; trip: Trip }) {
  useEverySecond();
  const { isBusy, problem, run } = useAction();
  const [asked, setAsked] = useState<'release' | 'no_show'>();
  const [hasWaited, setWaited] = useState(true);
  const wait = trip.no_show_at ? Date.parse(trip.no_show_at) - cityNow() : Infinity;
  const askNoShow = async () => {
    const { evidence } = await get('/v1/trips/{id}/no-show', { id: trip.id });
    setWaited(evidence?.finding === 'WAITED');
    setAsked('no_show');
  };
  const noShowQuestion = hasWaited ? t().noShowQuestion : t().noShowWithoutFee;
  const confirmed = () => {
    const type = asked!;
    setAsked(undefined);
    run(() => shift.command(type, trip.id));
  };
  return (
    <div class="ways-out">
      {problem && <p role="alert">{problem}</p>}
      {trip.state === 'ARRIVED' && (
        <button disabled={isBusy || wait > 0} onClick={() => run(askNoShow)}>
          {t().noShow}
          {wait > 0 && Number.isFinite(wait) && <small>{t().noShowIn(duration(wait))}</small>}
        </button>
      )}
      <button class="quiet" disabled={isBusy} onClick={() => setAsked('release')}>
        {t().giveBack}
      </button>
      {asked && (
        <Confirm
          question={asked === 'release' ? t().giveBackQuestion : noShowQuestion}
          answer={asked === 'release' ? t().giveBack : t().noShow}
          yes={confirmed}
          no={() => setAsked(undefined)}
        />
      )}
    </div>
  );
}

function useEverySecond(): void {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick((count) => count + 1), 1000);
    return () => clearInterval(timer);
  }, []);
}
