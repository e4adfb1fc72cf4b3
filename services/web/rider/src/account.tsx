/** The menu: city, trips, payment, notifications, language and colours. */
import { useEffect, useState } from 'preact/hooks';
import { account } from '../../shared/src/account/account';
import { cities, type City } from '../../shared/src/gateway/cities';
import { installPrompt } from '../../shared/src/page/install';
import { LanguageChoice } from '../../shared/src/locale/language-choice';
import { leave } from '../../shared/src/account/leave';
import { loadPushState, pushState, switchPushOff, switchPushOn } from '../../shared/src/notifications/notifications';
import { OwnData } from '../../shared/src/account/own-data';
import { OwnPhone } from '../../shared/src/account/own-phone';
import { problemText } from '../../shared/src/locale/problems';
import { isDark, switchTheme } from '../../shared/src/page/theme';
import { Icon, type IconName } from './parts/icon';
import { OwnName } from './own-name';
import { PageFrame } from './parts/page';
import { chooseCity } from './order/plan';
import { ReceiptAddress } from './payment/receipt-address';
import { running } from './trip/rides';
import { t } from './texts';
import { takesCards } from './payment/wallet';

export function AccountPage({ city }: { city: City }) {
  const [problem, setProblem] = useState<string>();
  const attempt = (action: () => Promise<unknown>) => {
    setProblem(undefined);
    action().catch((error) => setProblem(problemText(error)));
  };
  useEffect(() => attempt(loadPushState), []);
  const push = pushState.value;
  const links: [string, IconName, string][] = [['/ride/trips', 'trips', t().yourTrips]];
  if (takesCards.value) links.push(['/ride/payment', 'card', t().payment]);
  return (
    <PageFrame title={account.value?.phone ?? t().menu} back="/ride/">
      {problem && <p role="alert">{problem}</p>}
      <ul class="list">
        <CityChoice city={city} />
        {links.map(([to, icon, text]) => (
          <li key={to}>
            <a class="row" href={to}>
              <Icon name={icon} />
              <strong>{text}</strong>
              <Icon name="next" size={20} />
            </a>
          </li>
        ))}
        <li>
          <div class="row">
            <Icon name="bell" />
            <span>
              <label for="push">{t().notifications}</label>
              <small>{push === 'blocked' ? t().pushBlocked : push === 'impossible' ? t().pushImpossible : t().pushHint}</small>
            </span>
            <Switch id="push" isOn={push === 'on'} disabled={push !== 'on' && push !== 'off'} change={() => attempt(push === 'on' ? switchPushOff : switchPushOn)} />
          </div>
        </li>
        <ReceiptAddress />
        <li>
          <div class="row">
            <Icon name="look" />
            <label for="dark">{t().dark}</label>
            <Switch id="dark" isOn={isDark.value} change={switchTheme} />
          </div>
        </li>
        {installPrompt.value && (
          <li>
            <button class="row" onClick={installPrompt.value}>
              <Icon name="install" />
              <span>
                <strong>{t().install}</strong>
                <small>{t().installHint}</small>
              </span>
            </button>
          </li>
        )}
      </ul>
      <LanguageChoice />
      <button onClick={() => attempt(leave)}>{t().signOut}</button>
      <OwnName />
      <OwnPhone app="RIDER" />
      <OwnData app="RIDER" />
    </PageFrame>
  );
}

/** The app stays in the city of a running trip. */
function CityChoice({ city }: { city: City }) {
  const all = cities.value ?? [];
  if (all.length < 2) return null;
  return (
    <li>
      <div class="row">
        <Icon name="place" />
        <label for="city">{t().city}</label>
        <select id="city" value={city.id} disabled={running.value.length > 0} onChange={(event) => chooseCity(event.currentTarget.value)}>
          {all
            .toSorted((a, b) => a.name.localeCompare(b.name))
            .map((one) => (
              <option key={one.id} value={one.id}>
                {one.name}
              </option>
            ))}
        </select>
      </div>
    </li>
  );
}

function Switch({ id, isOn, change, disabled = false }: { id: string; isOn: boolean; change: () => void; disabled?: boolean }) {
  return <input id={id} type="checkbox" role="switch" class="switch" aria-checked={isOn} checked={isOn} disabled={disabled} onChange={change} />;
}
