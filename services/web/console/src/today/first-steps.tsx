/** What a new town lacks before its first real ride. Each line leads to the page on which it is entered. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get } from '../../../shared/src/gateway/api';
import { ChangeDialog } from '../city/change/change-dialog';
import { canChange, useRules } from '../city/use-rules';
import type { LiveCity } from '../live/feed';
import { t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import { Part } from '../parts/layout';
import { isOfHouse, me } from '../people/fleets/me';
import { queues, refreshQueues } from './queues';
import { refusalOfOrders } from './refusal';
import { TaskLink, type Task } from './task-link';

const STEPS: readonly (Task & { id: string })[] = [
  {
    id: 'COMPANY',
    icon: 'city',
    title: t('Enter your company', 'Unternehmen eintragen'),
    note: t('Every receipt needs its name and address.', 'Jeder Beleg braucht Namen und Anschrift.'),
    href: '/console/city/company',
  },
  {
    id: 'FARES',
    icon: 'tariffs',
    title: t('Set your fares', 'Fahrpreise festlegen'),
    note: t('At least one vehicle type still has an example fare.', 'Mindestens eine Fahrzeugklasse hat noch einen Beispielpreis.'),
    href: '/console/tariffs',
  },
  {
    id: 'TAX',
    icon: 'books',
    title: t('Set the tax rate', 'Steuersatz festlegen'),
    note: t('Fares have no tax at present.', 'Die Fahrpreise enthalten bisher keine Steuer.'),
    href: '/console/tariffs',
  },
  {
    id: 'DRIVER',
    icon: 'drivers',
    title: t('Add a driver', 'Fahrer anlegen'),
    note: t('Add or import drivers, or approve an application.', 'Legen Sie Fahrer an, importieren Sie sie, oder geben Sie eine Bewerbung frei.'),
    href: '/console/drivers',
  },
  {
    id: 'SOS_CONTACT',
    icon: 'alerts',
    title: t('Name a contact for emergencies', 'Kontakt für Notrufe nennen'),
    note: t('Otherwise an SOS reaches only an open console.', 'Sonst erreicht ein SOS nur eine geöffnete Konsole.'),
    href: '/manual/fleet/safety.html',
  },
];

/** Values that look as if nobody had entered them, and can be right. */
const CONFIRMATIONS = [
  { id: 'FARES', key: 'confirmed.fares', title: t('Keep the example fares', 'Beispielpreise übernehmen') },
  { id: 'TAX', key: 'confirmed.no_tax', title: t('No tax is due', 'Es fällt keine Steuer an') },
] as const;

export function FirstSteps({ city: { city } }: { city: LiveCity }): JSX.Element | null {
  const hiddenKey = `hexcab.first-steps-hidden.${city.id}`;
  const [isHidden, setHidden] = useState(() => !!localStorage.getItem(hiddenKey));
  const refusesOrders = !!queues.value?.refuses_orders;
  const isShown = (refusesOrders || !isHidden) && !!me.value && isOfHouse();
  const { value: approved } = useLoaded(isShown ? city.id : undefined, (signal) => get('/v1/operator/drivers', { query: { state: 'APPROVED' }, signal }));
  const steps = STEPS.filter(({ id }) => (id === 'DRIVER' ? approved?.drivers.length === 0 : queues.value?.missing_setup.includes(id)));
  if (!isShown || steps.length === 0) return null;
  const hide = (): void => {
    localStorage.setItem(hiddenKey, '1');
    setHidden(true);
  };
  return (
    <Part title={t('Before the first real ride', 'Vor der ersten echten Fahrt')}>
      {refusesOrders && <p role="alert">{refusalOfOrders(steps.map(({ id }) => id))}</p>}
      <ul class="decisions">
        {steps.map(({ id, ...task }) => (
          <TaskLink key={id} level={1} {...task} />
        ))}
      </ul>
      {refusesOrders ? (
        <Confirmations city={city.id} />
      ) : (
        <p>
          <button onClick={hide}>{t('Hide this list', 'Diese Liste ausblenden')}</button>
        </p>
      )}
    </Part>
  );
}

function Confirmations({ city }: { city: string }): JSX.Element | null {
  const [chosen, setChosen] = useState<(typeof CONFIRMATIONS)[number]>();
  const { value, reload } = useRules(city);
  const rules = value?.saved;
  if (!rules || !canChange(rules)) return null;
  // The saved file has a confirmation some seconds before the services use it.
  const open = CONFIRMATIONS.filter(({ id, key }) => queues.value?.missing_setup.includes(id) && rules.values.get(key) !== 'true');
  const saved = (): void => {
    reload();
    refreshQueues();
  };
  return (
    <div class="buttons">
      {open.map((confirmation) => (
        <button key={confirmation.id} onClick={() => setChosen(confirmation)}>
          {confirmation.title}…
        </button>
      ))}
      {chosen && <ChangeDialog title={chosen.title} action={t('Confirm', 'Bestätigen')} edit={{ type: 'set_values', values: [{ key: chosen.key, value: 'true' }] }} rules={rules} saved={saved} close={() => setChosen(undefined)} />}
    </div>
  );
}
