/** Offers surge and swaps to the owner, with what each would have changed on the city's own days. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { duration, money } from '../../../shared/src/locale/format';
import { ChangeDialog } from '../city/change/change-dialog';
import { share } from '../city/times/words';
import { canChange, useRules } from '../city/use-rules';
import type { City } from '../live/feed';
import { t } from '../locale/language';
import { usePolled } from '../parts/data/load';
import { Part } from '../parts/layout';
import '../city/times/times.css';

/** The figures change once a night. */
const RELOAD_MS = 600_000;

const WORDS: Record<string, readonly [title: string, meaning: string]> = {
  SURGE: [t('Surge pricing', 'Preise bei hoher Nachfrage'), t('Fares rise while cars are scarce, and fewer people order. Check that your licence allows it.', 'Die Preise steigen, solange Wagen knapp sind, und weniger Leute bestellen. Prüfen Sie, ob Ihre Genehmigung das erlaubt.')],
  SWAPS: [t('Swaps between drivers', 'Tausch zwischen Fahrern'), t('A nearer driver can take over a trip, and you compensate the first one.', 'Ein näherer Fahrer kann eine Fahrt übernehmen, und Sie entschädigen den ersten.')],
};

type Figure = readonly [name: string, text: (market: Schemas['SimulatedMarketView'], currency: string) => string];

const FIGURES: readonly Figure[] = [
  [t('Riders served', 'Bediente Fahrgäste'), ({ service }) => share(service.served_share)],
  [t('Wait in minutes', 'Wartezeit in Minuten'), ({ service }) => duration(service.mean_wait_s * 1000)],
  [t('Riders pay', 'Fahrgäste zahlen'), (market, currency) => money({ amount_minor: market.riders_pay_minor, currency })],
  [t('Drivers earn', 'Fahrer verdienen'), (market, currency) => money({ amount_minor: market.drivers_get_minor, currency })],
  [t('The fleet keeps', 'Der Flotte bleiben'), (market, currency) => money({ amount_minor: market.fleet_keeps_minor, currency })],
];

export function Choices({ city }: { city: City }): JSX.Element {
  const { value: learning, reload } = usePolled(city.id, (signal) => get('/v1/operator/learning', { query: { city: city.id }, signal }), RELOAD_MS);
  return <>{learning?.choices.map((choice) => <Choice key={`${city.id} ${choice.choice}`} city={city} offer={choice} reload={reload} />)}</>;
}

function Choice({ city, offer, reload }: { city: City; offer: Schemas['ChoiceView']; reload: () => void }): JSX.Element | null {
  const hiddenKey = `hexcab.choice-hidden.${city.id}.${offer.choice}`;
  const [isHidden, setHidden] = useState(() => !!localStorage.getItem(hiddenKey));
  const [isApplying, setApplying] = useState(false);
  const rules = useRules(city.id).value?.saved;
  const words = WORDS[offer.choice];
  if (isHidden || !words || !rules || !canChange(rules)) return null;
  const [title, meaning] = words;
  const hide = (): void => {
    localStorage.setItem(hiddenKey, '1');
    setHidden(true);
  };
  return (
    <Part title={title}>
      <div class="learning">
        <p>
          {meaning} {t(`This simulates your last ${offer.days} days. How riders respond is assumed.`, `Simuliert sind Ihre letzten ${offer.days} Tage. Wie Fahrgäste reagieren, ist angenommen.`)}
        </p>
        <table class="arrival-table">
          <thead>
            <tr>
              <th>{t('On a mean day', 'An einem mittleren Tag')}</th>
              <th class="number">{t('Switched off', 'Ausgeschaltet')}</th>
              <th class="number">{t('Switched on', 'Eingeschaltet')}</th>
            </tr>
          </thead>
          <tbody>
            {FIGURES.map(([name, text]) => (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td class="number">{text(offer.before, city.currency)}</td>
                <td class="number">{text(offer.after, city.currency)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        <p class="buttons">
          <button class="quiet" onClick={hide}>
            {t('No, thanks', 'Nein, danke')}
          </button>
          <button onClick={() => setApplying(true)}>{t('Switch on…', 'Einschalten…')}</button>
        </p>
      </div>
      {isApplying && <ChangeDialog title={title} action={t('Switch on', 'Einschalten')} edit={{ type: 'set_values', values: offer.values }} rules={rules} saved={reload} close={() => setApplying(false)} />}
    </Part>
  );
}
