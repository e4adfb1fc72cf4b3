/** Notifications, sound, navigation, language and the driver's account. */
import { useEffect } from 'preact/hooks';
import { account } from '../../shared/src/account/account';
import type { City } from '../../shared/src/gateway/cities';
import { installPrompt } from '../../shared/src/page/install';
import { LanguageChoice } from '../../shared/src/locale/language-choice';
import { leave } from '../../shared/src/account/leave';
import { loadPushState, pushState, switchPushOff, switchPushOn } from '../../shared/src/notifications/notifications';
import { OwnData } from '../../shared/src/account/own-data';
import { OwnPhone } from '../../shared/src/account/own-phone';
import { texts } from '../../shared/src/locale/texts';
import { isDark, switchTheme } from '../../shared/src/page/theme';
import { chooseNavigation, navigationApp, navigationApps } from './trip/navigation';
import { allowSound, startRinging, stopRinging } from './shift/ring';
import type { Shift } from './shift/shift';
import { Traccar } from './traccar';
import { Page } from './parts/page';
import { useAction } from './parts/use-action';

const t = texts(
  {
    title: 'Settings',
    notifications: 'Notifications',
    notificationsText: 'Get requests even while the phone is locked.',
    on: 'Notifications are on for this phone.',
    turnOn: 'Turn on',
    turnOff: 'Turn off',
    blocked: 'Notifications are blocked. Allow them in your browser settings.',
    impossible: 'This browser does not support notifications. On an iPhone, add this page to the home screen first.',
    test: 'Test the request sound',
    install: 'Install the app on this phone',
    navigation: 'Navigation app',
    phone: 'Default map app',
    google: 'Google Maps',
    waze: 'Waze',
    look: 'Appearance',
    light: 'Light',
    dark: 'Dark',
    account: 'Account',
    signedIn: (phone: string) => `You are signed in with ${phone}.`,
    signOut: 'Sign out',
  },
  {
    title: 'Einstellungen',
    notifications: 'Benachrichtigungen',
    notificationsText: 'Aufträge erreichen Sie auch bei gesperrtem Telefon.',
    on: 'Dieses Telefon erhält Benachrichtigungen.',
    turnOn: 'Einschalten',
    turnOff: 'Ausschalten',
    blocked: 'Der Browser verbietet Benachrichtigungen. Erlauben Sie sie in seinen Einstellungen.',
    impossible: 'Dieser Browser hat keine Benachrichtigungen. Auf einem iPhone legen Sie diese Seite zuerst auf den Home-Bildschirm.',
    test: 'Ton eines Auftrags testen',
    install: 'App auf diesem Telefon installieren',
    navigation: 'App für die Navigation',
    phone: 'Karten-App des Telefons',
    google: 'Google Maps',
    waze: 'Waze',
    look: 'Darstellung',
    light: 'Hell',
    dark: 'Dunkel',
    account: 'Konto',
    signedIn: (phone) => `Sie sind mit ${phone} angemeldet.`,
    signOut: 'Abmelden',
  },
);

const TEST_MS = 2_500;

export function Settings({ city, shift }: { city: City; shift: Shift }) {
  const { isBusy, problem, run } = useAction();
  const phone = account.value && 'phone' in account.value ? account.value.phone : undefined;
  const test = () => {
    allowSound();
    // The browser needs a moment to turn the sound on.
    setTimeout(startRinging, 100);
    setTimeout(() => shift.offer.value || stopRinging(), TEST_MS);
  };
  const signOut = async () => {
    await shift.setOnline(false);
    await leave();
  };
  return (
    <Page title={t().title}>
      <Notifications />
      <section class="card">
        <button onClick={test}>{t().test}</button>
        {installPrompt.value && <button onClick={installPrompt.value}>{t().install}</button>}
        <label>
          {t().navigation}
          <select value={navigationApp.value} onChange={(event) => chooseNavigation(event.currentTarget.value)}>
            {navigationApps.map((name) => (
              <option key={name} value={name}>
                {t()[name as 'phone']}
              </option>
            ))}
          </select>
        </label>
      </section>
      <section class="card" aria-label={t().look}>
        <LanguageChoice />
        <div class="choices" role="group" aria-label={t().look}>
          <button aria-pressed={!isDark.value} onClick={() => isDark.value && switchTheme()}>
            {t().light}
          </button>
          <button aria-pressed={isDark.value} onClick={() => isDark.value || switchTheme()}>
            {t().dark}
          </button>
        </div>
      </section>
      <Traccar city={city} shift={shift} />
      <section class="card" aria-labelledby="account">
        <h2 id="account">{t().account}</h2>
        {phone && <p>{t().signedIn(phone)}</p>}
        {problem && <p role="alert">{problem}</p>}
        <button disabled={isBusy} onClick={() => run(signOut)}>
          {t().signOut}
        </button>
      </section>
      {phone && (
        <div class="card">
          <OwnPhone app="DRIVER" />
        </div>
      )}
      <div class="card">
        <OwnData app="DRIVER" />
      </div>
    </Page>
  );
}

function Notifications() {
  const { isBusy, problem, run } = useAction();
  useEffect(() => void loadPushState(), []);
  const state = pushState.value;
  const text = { on: t().on, blocked: t().blocked, impossible: t().impossible, off: t().notificationsText, unknown: '' }[state];
  return (
    <section class="card" aria-labelledby="notifications">
      <h2 id="notifications">{t().notifications}</h2>
      <p role="status">{text}</p>
      {problem && <p role="alert">{problem}</p>}
      {state === 'off' && (
        <button class="main" disabled={isBusy} onClick={() => run(switchPushOn)}>
          {t().turnOn}
        </button>
      )}
      {state === 'on' && (
        <button disabled={isBusy} onClick={() => run(switchPushOff)}>
          {t().turnOff}
        </button>
      )}
    </section>
  );
}
