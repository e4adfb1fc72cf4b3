/** The frame of the rider app: who has signed in, the city, and the page. */
import { computed, effect, signal, untracked } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { account } from '../../shared/src/account/account';
import { path, redirect } from '../../shared/src/page/address';
import { enter, firstCity } from '../../shared/src/gateway/cell';
import { cities, isWithin, type City } from '../../shared/src/gateway/cities';
import { lazyPage } from '../../shared/src/page/lazy';
import { usePageFocus } from '../../shared/src/page/page-focus';
import { FLEET_NAME, LOGO } from '../../shared/src/page/brand';
import { PhoneSignIn } from '../../shared/src/account/phone-sign-in';
import { session } from '../../shared/src/gateway/session';
import { showStaleNotice } from '../../shared/src/gateway/stale-notice';
import { keepLoaded, load, startProblem } from '../../shared/src/page/start';
import { setCountry } from '../../shared/src/locale/units';
import { ChooseOnMap } from './places/choose-on-map';
import { EndedTrip } from './trip/ended';
import { Home } from './home';
import { OrderPage } from './order/order';
import { followLanguage } from './message-language';
import { chosenCity, here, plan } from './order/plan';
import { booked, follow, hasEnded, running, shown as shownTrip } from './trip/rides';
import { Search } from './places/search';
import { t } from './texts';
import { CurrentTrip } from './trip/current';

const AccountPage = lazyPage(async () => (await import('./account')).AccountPage);
const PaymentPage = lazyPage(async () => (await import('./payment/payment')).PaymentPage);
const TripPage = lazyPage(async () => (await import('./trip/trip-page')).TripPage);
const TripsPage = lazyPage(async () => (await import('./trip/trips-page')).TripsPage);
const NewDestination = lazyPage(async () => (await import('./trip/destination')).NewDestination);
const Several = lazyPage(async () => (await import('./order/several')).Several);
const CorrectPickup = lazyPage(async () => (await import('./trip/pickup')).CorrectPickup);

/** The pages on which the rider chooses places and orders. */
const PLANNING = new Set(['/search', '/map', '/order', '/several', '/destination']);

keepLoaded('RIDER');
showStaleNotice(() => t().offline);

const signedIn = computed(() => (session.value === 'open' ? account.value?.id : undefined));
effect(() => (signedIn.value ? untracked(follow) : undefined));
effect(() => (signedIn.value ? untracked(followLanguage) : undefined));

/** The trip that gets another destination. It can end, or lose its driver, while the rider chooses. */
const changing = computed(() => running.value.find((trip) => trip.id === plan.value.changes && trip.driver));
effect(() => {
  if (!plan.value.changes || changing.value) return;
  plan.value = {};
  if (PLANNING.has(path.peek())) redirect('/ride/');
});

/** The city of the current trip, the one that the rider has chosen, the one where they are, or the first one. */
const wantedCity = computed(() => {
  const all = cities.value;
  const withId = (id: string | undefined) => all?.find((one) => one.id === id);
  return withId(shownTrip.value?.city) ?? withId(chosenCity.value) ?? all?.find((one) => here.value && isWithin(one, here.value)) ?? firstCity(all);
});
/** There is none while the page loads again for the cell of another city. */
const city = signal<City | undefined>(undefined);
effect(() => {
  const entered = enter(wantedCity.value);
  if (entered) setCountry(entered.country);
  city.value = entered;
});

export function App() {
  useEffect(() => {
    document.title = `${t().titles(path.value)} – ${FLEET_NAME}`;
  });
  usePageFocus();
  if (session.value === 'none') return <PhoneSignIn app="RIDER" title={t().signIn} />;
  const shown = city.value;
  if (!account.value || !shown) {
    const text = startProblem.value ?? (cities.value?.length === 0 ? t().noCity : undefined);
    return (
      <main class="start" aria-busy={!text}>
        <img class="brand-mark" src={LOGO} alt="" />
        <h1 class="unseen">{FLEET_NAME}</h1>
        {text ? <p role="alert">{text}</p> : <p class="unseen">{t().loading}</p>}
        {startProblem.value && (
          <button class="main" onClick={() => void load('RIDER')}>
            {t().again}
          </button>
        )}
      </main>
    );
  }
  return <Page city={shown} />;
}

function Page({ city: shown }: { city: City }) {
  const trip = /^\/trips\/([\w-]+)$/.exec(path.value)?.[1];
  if (trip) return <TripPage key={trip} id={trip} city={shown} />;
  if (path.value === '/trips') return <TripsPage city={shown} />;
  if (path.value === '/payment') return <PaymentPage />;
  if (path.value === '/account') return <AccountPage city={shown} />;
  const { isAnother, to } = plan.value;
  if (path.value === '/destination' && changing.value && to) return <NewDestination city={shown} trip={changing.value} to={to} />;
  // The trip comes first, unless the rider has asked for something else: nobody orders another one by mistake.
  const isPlanning = (isAnother || changing.value) && PLANNING.has(path.value) && path.value !== '/destination';
  const current = isPlanning ? undefined : shownTrip.value;
  if (current && hasEnded(current)) return <EndedTrip key={current.id} city={shown} trip={current} />;
  if (current?.pickup && current.state !== 'IN_PROGRESS' && path.value === '/pickup') return <CorrectPickup city={shown} trip={current} pickup={current.pickup} />;
  if (current) return <CurrentTrip key={current.id} city={shown} trip={current} />;
  if (path.value === '/search') return <Search city={shown} />;
  if (path.value === '/map') return <ChooseOnMap city={shown} />;
  if (path.value === '/order') return <OrderPage city={shown} />;
  if (path.value === '/several') return <Several city={shown} />;
  return <Home city={shown} booked={booked.value} />;
}
