/** The frame of the driver app: who has signed in, the city, the pages, and the request that covers them all. */
import { effect, signal, untracked } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { account, remember, remembered } from '../../shared/src/account/account';
import { path } from '../../shared/src/page/address';
import { enter, firstCity } from '../../shared/src/gateway/cell';
import { cities, isWithin, type City } from '../../shared/src/gateway/cities';
import { lazyPage } from '../../shared/src/page/lazy';
import { useModal } from '../../shared/src/page/modal';
import { senderHeading } from '../../shared/src/notifications/operator-message';
import { usePageFocus } from '../../shared/src/page/page-focus';
import { FLEET_NAME, LOGO } from '../../shared/src/page/brand';
import { PhoneSignIn } from '../../shared/src/account/phone-sign-in';
import { session } from '../../shared/src/gateway/session';
import { showStaleNotice } from '../../shared/src/gateway/stale-notice';
import { keepLoaded, load, startProblem } from '../../shared/src/page/start';
import { texts } from '../../shared/src/locale/texts';
import { setCountry } from '../../shared/src/locale/units';
import { Drive } from './shift/drive';
import { OfferDialog } from './shift/offer';
import { position } from './shift/position';
import { Shift, type Message } from './shift/shift';
import { hasUnsentSteps } from './shift/unsent-list';

const Bookings = lazyPage(async () => (await import('./bookings')).Bookings);
const Earnings = lazyPage(async () => (await import('./earnings/earnings')).Earnings);
const MissedRides = lazyPage(async () => (await import('./shift/missed-rides')).MissedRides);
const Papers = lazyPage(async () => (await import('./documents/papers')).Papers);
const Settings = lazyPage(async () => (await import('./settings')).Settings);

const t = texts(
  {
    signIn: 'Drive with us',
    signInToSend: 'Sign in again to send your last trip',
    loading: 'Loading…',
    again: 'Try again',
    noCity: 'This gateway serves no city.',
    drive: 'Drive',
    earnings: 'Earnings',
    papers: 'Documents',
    bookings: 'Pre-bookings',
    missed: 'Missed rides',
    settings: 'Settings',
    read: 'Got it',
    lost: 'No connection. You cannot receive requests.',
    lostGuided: 'No connection. Guidance continues.',
    lostOnTrip: 'No connection. Your actions are sent when you are back online.',
  },
  {
    signIn: 'Fahren Sie mit uns',
    signInToSend: 'Melden Sie sich neu an, um Ihre letzte Fahrt zu senden',
    loading: 'Wird geladen …',
    again: 'Noch einmal',
    noCity: 'Dieser Server bedient keine Stadt.',
    drive: 'Fahren',
    earnings: 'Verdienst',
    papers: 'Dokumente',
    bookings: 'Vorbestellungen',
    missed: 'Entgangene Aufträge',
    settings: 'Einstellungen',
    read: 'Gelesen',
    lost: 'Keine Verbindung. Kein Auftrag kann Sie erreichen.',
    lostGuided: 'Keine Verbindung. Die Navigation läuft weiter.',
    lostOnTrip: 'Keine Verbindung. Was Sie antippen, wird gesendet, sobald sie wieder da ist.',
  },
);

const shift = signal<Shift | undefined>(undefined);
const CITY = 'city';

const isGuided = (): boolean => !!shift.value?.guide.guidance.value?.drive?.route.turns.length;

keepLoaded('DRIVER');
showStaleNotice(
  () => (isGuided() ? t().lostGuided : shift.value?.confirmed.value ? t().lostOnTrip : t().lost),
  isGuided,
);

/** A driver works in the city in which they are. Until their position is known, it is the one in which they worked last. */
effect(() => {
  const all = session.value === 'open' && account.value ? cities.value : undefined;
  const work = shift.peek();
  const last = all?.find((one) => one.id === (work?.city.id ?? remembered(CITY)));
  const at = position.value;
  // The present city is responsible for the trip until it ends.
  const stays = !at || !!work?.confirmed.value || !!work?.offer.value || (last && isWithin(last, at));
  const city = (stays ? undefined : all?.find((one) => isWithin(one, at))) ?? last ?? firstCity(all);
  if (city?.id === work?.city.id) return;
  if (city) {
    remember(CITY, city.id);
    setCountry(city.country);
  }
  shift.value = city && enter(city) && new Shift(city);
});
effect(() => {
  const work = shift.value;
  return work && untracked(() => work.start());
});

const PAGES = [
  { name: 'drive', path: '/' },
  { name: 'earnings', path: '/earnings' },
  { name: 'papers', path: '/papers' },
  { name: 'bookings', path: '/bookings' },
  { name: 'missed', path: '/missed' },
  { name: 'settings', path: '/settings' },
] as const;

export function App() {
  const page = PAGES.find((one) => one.path === path.value) ?? PAGES[0];
  useEffect(() => {
    document.title = `${t()[page.name]} – ${FLEET_NAME}`;
  });
  usePageFocus();
  if (session.value === 'none') return <PhoneSignIn app="DRIVER" title={hasUnsentSteps() ? t().signInToSend : t().signIn} />;
  const work = shift.value;
  if (!work) {
    const text = startProblem.value ?? (cities.value?.length === 0 ? t().noCity : t().loading);
    return (
      <main class="page">
        <img class="brand-mark" src={LOGO} alt="" />
        <h1 class="unseen">{FLEET_NAME}</h1>
        <p role={startProblem.value ? 'alert' : 'status'}>{text}</p>
        {startProblem.value && <button onClick={() => void load('DRIVER')}>{t().again}</button>}
      </main>
    );
  }
  const [offer, message] = [work.offer.value, work.messages.value[0]];
  return (
    <>
      <Page name={page.name} city={work.city} shift={work} />
      {offer && <OfferDialog key={`${offer.trip} ${offer.epoch}`} shift={work} offer={offer} />}
      {message && !offer && <OfficeMessage key={message.seq} shift={work} message={message} />}
    </>
  );
}

function Page({ name, city, shift: work }: { name: (typeof PAGES)[number]['name']; city: City; shift: Shift }) {
  // A driver with a trip sees only the trip.
  if (name === 'drive' || work.confirmed.value || work.unsent.value.length > 0) return <Drive shift={work} />;
  if (name === 'bookings') return <Bookings city={city} />;
  if (name === 'missed') return <MissedRides city={city} />;
  if (name === 'earnings') return <Earnings city={city} />;
  return name === 'papers' ? <Papers city={city} /> : <Settings city={city} shift={work} />;
}

function OfficeMessage({ shift: work, message }: { shift: Shift; message: Message }) {
  const dialog = useModal();
  const close = () => work.closeMessage(message);
  return (
    <dialog class="confirm" ref={dialog} aria-labelledby="office" onClose={close}>
      <h1 id="office">{senderHeading(message)}</h1>
      <p class="text">{message.text}</p>
      <button class="main step" onClick={close}>
        {t().read}
      </button>
    </dialog>
  );
}
