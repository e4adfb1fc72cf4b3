/** The first page: going online, the trip, and where to wait for the next one. */
import { useEffect } from 'preact/hooks';
import { ApiError } from '../../../shared/src/gateway/api';
import { amount, minutes } from '../../../shared/src/locale/local';
import { Screen } from '../../../shared/src/page/screen';
import { SosButton } from '../../../shared/src/trip/sos';
import { texts } from '../../../shared/src/locale/texts';
import { isAwake } from './awake';
import { DepartureCheck } from '../trip/departure-check';
import { Ended } from '../trip/ended';
import { FareReminder } from '../trip/fare-reminder';
import { Banner } from '../guidance/banner';
import { MuteButton } from '../guidance/mute-button';
import { isUnguided } from '../guidance/guide';
import { Icon } from '../parts/icon';
import { useMap } from './map';
import { OtherAppLink } from '../trip/other-app';
import { isVehicleInUse, obstacleText } from '../documents/obstacles';
import { position, positionState } from './position';
import { loadProfile, profile } from '../documents/profile';
import { RejectedPhotos } from '../documents/rejected-photos';
import { allowSound, hasSound } from './ring';
import type { Shift, Suggestion } from './shift';
import { StreetRide } from './street-ride';
import { loadToday, today } from './today';
import { TripPanel } from '../trip/trip';
import { Unsent } from '../trip/unsent';
import { useAction } from '../parts/use-action';
import { QueuePlace, WorkLeft } from './work';

const t = texts(
  {
    offline: 'You are offline',
    offlineText: 'You will not receive requests.',
    paused: 'You missed several requests, or did not set out. Go online when you are ready again.',
    goOnline: 'Go online',
    online: 'You are online',
    nothing: 'You are not receiving requests',
    resting: 'Time for a break',
    goOffline: 'Go offline',
    bookings: 'Pre-bookings',
    missedRides: 'Missed rides',
    more: 'More',
    drive: 'Drive',
    pages: 'Pages',
    earnings: 'Earnings',
    today: (sum: string) => `${sum} today`,
    papers: 'Documents',
    settings: 'Settings',
    notYet: 'You cannot go online yet',
    openPapers: 'Open your documents',
    waiting: 'Finding your location…',
    denied: 'Location access is blocked, so you will not receive requests. Allow it in your browser settings.',
    missing: 'Your location is unavailable, so you will not receive requests.',
    inaccurate: (metres: number) => `Your location is only accurate to ${metres} m.`,
    missingOnTrip: 'Your location is unavailable, so the rider cannot see where you are.',
    deniedOnTrip: 'Location access is blocked. Allow it in your browser settings to continue the trip.',
    connecting: 'Connecting…',
    missed: 'The last request timed out and went to another driver.',
    soundOff: 'Tap here to turn on request sounds.',
    keepOpen: 'Keep this page open. The screen stays on.',
    screen: 'The screen may turn off. Turn on notifications in Settings so that you do not miss a request.',
    suggestion: 'High demand expected here',
    away: (time: string) => `${time} away`,
    show: 'Directions',
    dismiss: 'Not now',
  },
  {
    offline: 'Sie sind offline',
    offlineText: 'Sie bekommen keine Aufträge.',
    paused: 'Sie haben mehrere Aufträge verpasst oder sind nicht losgefahren. Gehen Sie online, sobald Sie wieder bereit sind.',
    goOnline: 'Online gehen',
    online: 'Sie sind online',
    nothing: 'Sie bekommen keine Aufträge',
    resting: 'Zeit für eine Pause',
    goOffline: 'Offline gehen',
    bookings: 'Vorbestellungen',
    missedRides: 'Entgangene Aufträge',
    more: 'Mehr zu Fahrten',
    drive: 'Fahren',
    pages: 'Seiten',
    earnings: 'Verdienst',
    today: (sum) => `${sum} heute`,
    papers: 'Dokumente',
    settings: 'Einstellungen',
    notYet: 'Sie können noch nicht online gehen',
    openPapers: 'Dokumente öffnen',
    waiting: 'Ihr Standort wird gesucht …',
    denied: 'Der Browser darf Ihren Standort nicht verwenden. Darum bekommen Sie keine Aufträge. Erlauben Sie es in seinen Einstellungen.',
    missing: 'Das Telefon findet seinen Standort nicht. Darum bekommen Sie keine Aufträge.',
    inaccurate: (metres) => `Ihr Standort ist nur auf ${metres} m genau.`,
    missingOnTrip: 'Das Telefon findet seinen Standort nicht. Der Fahrgast sieht nicht, wo Sie sind.',
    deniedOnTrip: 'Der Browser darf Ihren Standort nicht verwenden. Erlauben Sie es in seinen Einstellungen, sonst können Sie die Fahrt nicht fortsetzen.',
    connecting: 'Verbindet …',
    missed: 'Der letzte Auftrag ist ohne Ihre Antwort abgelaufen. Jemand anders bekommt ihn.',
    soundOff: 'Hier tippen, um Aufträge zu hören.',
    keepOpen: 'Lassen Sie diese Seite offen. Der Bildschirm bleibt an.',
    screen: 'Der Bildschirm kann ausgehen. Schalten Sie in den Einstellungen Benachrichtigungen ein, damit Sie nichts verpassen.',
    suggestion: 'Hier werden Fahrgäste erwartet',
    away: (time) => `${time} entfernt`,
    show: 'Route zeigen',
    dismiss: 'Jetzt nicht',
  },
);

/** A position that is worse than this is called inaccurate, as location does. */
const ACCURATE_M = 50;
const APPROVAL_EVERY_MS = 10_000;

export function Drive({ shift }: { shift: Shift }) {
  const [trip, ended] = [shift.trip.value, shift.unsentEnd.value ?? shift.ended.value];
  useEffect(() => {
    loadProfile().catch(() => undefined);
  }, []);
  useEffect(() => {
    loadToday(shift.city).catch(() => undefined);
  }, [shift, trip?.id, shift.ended.value?.id]);
  const sum = today.value && t().today(amount(today.value));
  const guidance = shift.guide.guidance.value;
  // The panel of a trip can scroll, and the call for help must always be in reach.
  const bar = shift.confirmed.value ? (
    <>
      <SosButton city={shift.city} trip={shift.confirmed.value.id} />
      {guidance && !isUnguided(guidance) && <MuteButton guide={shift.guide} />}
    </>
  ) : (
    <nav class="pages" aria-label={t().pages}>
      <a class="button" href="/drive/earnings" aria-label={sum ? `${t().earnings}: ${sum}` : t().earnings}>
        {sum ?? t().earnings}
      </a>
      <a class="button icon" href="/drive/papers" aria-label={t().papers}>
        <Icon name="papers" />
      </a>
      <a class="button icon" href="/drive/settings" aria-label={t().settings}>
        <Icon name="settings" />
      </a>
    </nav>
  );
  return (
    <Screen map={useMap(shift)} label={t().drive} banner={guidance && <Banner guidance={guidance} />} bar={bar} panelMax={trip || (!ended && shift.isOnline.value) ? 50 : 100}>
      <Unsent shift={shift} />
      <Warnings shift={shift} />
      {ended?.id !== shift.toCollect.value?.id && <FareReminder shift={shift} />}
      <DepartureCheck shift={shift} />
      {trip ? <TripPanel key={trip.id} shift={shift} trip={trip} /> : ended ? <Ended key={ended.id} shift={shift} trip={ended} /> : <Waiting shift={shift} />}
    </Screen>
  );
}

/** What keeps requests from reaching the driver. */
function Warnings({ shift }: { shift: Shift }) {
  const isWorking = shift.isOnline.value || !!shift.trip.value;
  // During a trip, nobody has to hear requests.
  const needsSound = shift.isOnline.value && !shift.trip.value && !hasSound.value;
  // Browsers allow sounds after any tap, wherever it was.
  useEffect(() => {
    if (!needsSound) return undefined;
    addEventListener('click', allowSound);
    return () => removeEventListener('click', allowSound);
  }, [needsSound]);
  const warning = isWorking ? positionWarning(!!shift.trip.value) : undefined;
  return (
    <>
      <p class="warning" role="status" hidden={!warning}>
        {warning}
      </p>
      {needsSound && (
        <button class="warning" onClick={allowSound}>
          {t().soundOff}
        </button>
      )}
    </>
  );
}

function positionWarning(hasTrip: boolean): string | undefined {
  const accuracy = Math.round(position.value?.accuracy_m ?? 0);
  switch (positionState.value) {
    case 'off':
      return undefined;
    case 'found':
      return accuracy > ACCURATE_M ? t().inaccurate(accuracy) : undefined;
    case 'waiting':
      return t().waiting;
    case 'denied':
      return hasTrip ? t().deniedOnTrip : t().denied;
    case 'missing':
      return hasTrip ? t().missingOnTrip : t().missing;
  }
}

/** Pages that drivers open while they wait. */
function Links() {
  return (
    <nav class="buttons links" aria-label={t().more}>
      <a class="button" href="/drive/bookings">
        {t().bookings}
      </a>
      <a class="button" href="/drive/missed">
        {t().missedRides}
      </a>
    </nav>
  );
}

function Waiting({ shift }: { shift: Shift }) {
  const { isBusy, problem, run } = useAction();
  const [isOnline, refusal] = [shift.isOnline.value, shift.refusal.value];
  const vehicleInUse = refusal && isVehicleInUse(refusal) ? refusal : undefined;
  const isPaused = refusal?.reason === 'DRIVER_PAUSED';
  const known = profile.value?.obstacles ?? [];
  const isBlocked = known.length > 0;
  const obstacles = isBlocked || !refusal || vehicleInUse || isPaused ? known : [refusal];
  useApproval(shift, isBlocked);
  const goOnline = async () => {
    allowSound();
    // A driver whose token comes from another sign-in service has no profile, and needs none.
    await loadProfile().catch((error: unknown) => {
      if (!(error instanceof ApiError && error.status === 404)) throw error;
    });
    if (!profile.value?.obstacles.length) void shift.setOnline(true);
  };
  if (isOnline) {
    const isResting = shift.left.value?.left_s === 0;
    // A warning above says why.
    const isUnseen = shift.connection.state.value !== 'open' || positionState.value === 'denied' || positionState.value === 'missing';
    return (
      <section class="work waiting" data-state="online" data-receiving={!isResting && !isUnseen} aria-labelledby="state">
        <header>
          <div role="status">
            <h1 id="state">{isResting ? t().resting : shift.connection.state.value === 'connecting' ? t().connecting : isUnseen ? t().nothing : t().online}</h1>
          </div>
          {!isResting && !isUnseen && <p class="hint">{isAwake.value ? t().keepOpen : t().screen}</p>}
        </header>
        {shift.hasMissed.value && (
          <p class="warning" role="status">
            {t().missed}
          </p>
        )}
        <RejectedPhotos />
        <WorkLeft shift={shift} />
        <QueuePlace city={shift.city} />
        {shift.suggestion.value && <SuggestionCard shift={shift} suggestion={shift.suggestion.value} />}
        <Links />
        <div class="action">
          <div class="buttons">
            {!isResting && <StreetRide shift={shift} />}
            <button class={isResting ? 'main step' : undefined} onClick={() => void shift.setOnline(false)}>
              {t().goOffline}
            </button>
          </div>
        </div>
      </section>
    );
  }
  return (
    <section class="work" data-state="offline" aria-labelledby="state">
      <div role="status">
        <h1 id="state">{obstacles.length > 0 ? t().notYet : t().offline}</h1>
      </div>
      {obstacles.length > 0 ? (
        <>
          <ul class="obstacles" id="obstacles">
            {obstacles.map((obstacle) => (
              <li key={obstacle.detail}>{obstacleText(obstacle)}</li>
            ))}
          </ul>
          <a class="button main step" href="/drive/papers">
            {t().openPapers}
          </a>
        </>
      ) : (
        <>
          {vehicleInUse && <p role="alert">{obstacleText(vehicleInUse)}</p>}
          {isPaused && <p role="alert">{t().paused}</p>}
          <p>{t().offlineText}</p>
          <Links />
        </>
      )}
      <RejectedPhotos />
      {problem && <p role="alert">{problem}</p>}
      <button class={obstacles.length > 0 ? 'step' : 'main step'} disabled={isBusy || isBlocked} aria-describedby={isBlocked ? 'obstacles' : undefined} onClick={() => run(goOnline)}>
        {t().goOnline}
      </button>
    </section>
  );
}

/** While the driver may not go online, the app asks whether the office has approved them. */
function useApproval(shift: Shift, isBlocked: boolean): void {
  const refusal = shift.refusal.value;
  // The profile has all reasons, and a refusal only the first one.
  useEffect(() => {
    if (refusal) loadProfile().catch(() => undefined);
  }, [refusal]);
  useEffect(() => {
    if (!isBlocked) return undefined;
    const ask = () => {
      if (!document.hidden) loadProfile().catch(() => undefined);
    };
    const timer = setInterval(ask, APPROVAL_EVERY_MS);
    document.addEventListener('visibilitychange', ask);
    return () => {
      clearInterval(timer);
      document.removeEventListener('visibilitychange', ask);
      forgetRefusal(shift);
    };
  }, [shift, isBlocked]);
}

function forgetRefusal({ refusal }: Shift): void {
  refusal.value = undefined;
}

function SuggestionCard({ shift, suggestion }: { shift: Shift; suggestion: Suggestion }) {
  const { isBusy, run } = useAction();
  return (
    <div class="suggestion">
      <p>
        <strong>{t().suggestion}</strong> {t().away(minutes(suggestion.drive_s))}
      </p>
      <div class="buttons">
        <button disabled={isBusy} onClick={() => run(() => shift.reply(suggestion, 'dismiss'))}>
          {t().dismiss}
        </button>
        <OtherAppLink to={suggestion.destination} look="button" opened={() => run(() => shift.reply(suggestion, 'follow'))}>
          {t().show}
        </OtherAppLink>
      </div>
    </div>
  );
}
