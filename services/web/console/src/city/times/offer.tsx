/** Offers to switch on suggestions, with what they would have gained on the city's own days. */
import { useState } from 'preact/hooks';
import type { Schemas } from '../../../../shared/src/gateway/api';
import { distance, duration } from '../../../../shared/src/locale/format';
import { t } from '../../locale/language';
import { Part } from '../../parts/layout';
import { ChangeDialog } from '../change/change-dialog';
import { canChange, useRules } from '../use-rules';
import { share } from './words';

type Figure = readonly [name: string, text: (service: Schemas['SimulatedServiceView']) => string];

const FIGURES: readonly Figure[] = [
  [t('Riders served', 'Bediente Fahrgäste'), (service) => share(service.served_share)],
  [t('Wait in minutes', 'Wartezeit in Minuten'), (service) => duration(service.mean_wait_s * 1000)],
  [t('Empty distance per ride', 'Leerfahrt je Fahrt'), (service) => distance(service.empty_m)],
];

export function PolicyOffer({ city, offer, reload }: { city: string; offer: Schemas['PolicyOfferView']; reload: () => void }) {
  const rules = useRules(city).value?.saved;
  const [isApplying, setApplying] = useState(false);
  const title = t('Repositioning', 'Vorschläge für freie Fahrer');
  return (
    <Part title={title}>
      <div class="learning">
        <p>{t(`The forecast is good enough to suggest where idle drivers should wait. This simulates your last ${offer.days} days, with ${offer.requests} requests.`, `Die Prognose ist gut genug, um freien Fahrern Orte vorzuschlagen. Simuliert sind Ihre letzten ${offer.days} Tage mit ${offer.requests} Anfragen.`)}</p>
        <table class="arrival-table">
          <thead>
            <tr>
              <th>{t('Simulated', 'Simuliert')}</th>
              <th class="number">{t('Today', 'Heute')}</th>
              <th class="number">{t('Switched on', 'Eingeschaltet')}</th>
            </tr>
          </thead>
          <tbody>
            {FIGURES.map(([name, text]) => (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td class="number">{text(offer.before)}</td>
                <td class="number">{text(offer.after)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        {rules && canChange(rules) && (
          <p class="buttons">
            <button class="main" onClick={() => setApplying(true)}>
              {t('Switch them on…', 'Einschalten…')}
            </button>
          </p>
        )}
      </div>
      {rules && isApplying && <ChangeDialog title={title} action={t('Switch them on', 'Einschalten')} edit={{ type: 'set_values', values: offer.values }} rules={rules} saved={reload} close={() => setApplying(false)} />}
    </Part>
  );
}
