/** One driver: their application, vehicles and papers, and their money. It is a page of its own, and stands beside the list of drivers. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { get } from '../../../../shared/src/gateway/api';
import { isAdministrator, isOfHouse, may } from '../fleets/me';
import type { LiveCity } from '../../live/feed';
import { History } from '../../parts/history';
import { Part, Waiting } from '../../parts/layout';
import { useLoaded, type Loaded } from '../../parts/data/load';
import { Privacy } from '../../parts/privacy';
import { refreshQueues } from '../../today/queues';
import { PersonTrips } from '../../trips/list/of-person';
import { t } from '../../locale/language';
import { DriverActions } from './actions';
import { Earnings } from './earnings';
import { awaitsApproval, dayIn, nameOf, type Driver } from './fleet';
import { Papers } from './papers';
import { PayoutAccount } from './payout-account';
import { Person } from './person';
import { lastingObstacles, Now, Standing } from './status';
import { TextOffers } from './text-offers';
import { Vehicles } from './vehicles';
import './drivers.css';

interface PartProps {
  driver: Driver;
  city: LiveCity;
  changed: () => void;
}

function useDriver(id: string): Loaded<Driver> {
  const { value, problem, reload } = useLoaded(id, (stop) => get('/v1/operator/drivers/{id}', { id, signal: stop }));
  const changed = () => {
    reload();
    refreshQueues();
  };
  // The buttons of one driver must never stand beside the photos of another.
  return { value: value?.id === id ? value : undefined, problem, reload: changed };
}

export function DriverPage({ id, city }: { id: string; city: LiveCity }) {
  const { value: driver, problem, reload } = useDriver(id);
  if (!driver) {
    return (
      <main class="page">
        <h1 class="next-part">{t('Driver', 'Fahrer')}</h1>
        <Waiting problem={problem} reload={reload} lines={10} />
      </main>
    );
  }
  const props = { driver, city, changed: reload };
  return (
    <main class="page" key={id}>
      <div class="page-head">
        <a class="back" href="/console/drivers">
          {t('All drivers', 'Alle Fahrer')}
        </a>
        <h1 translate={false}>{nameOf(driver)}</h1>
        <Standing driver={driver} />
        <Now city={city} driver={id} />
        <DriverActions driver={driver} today={dayIn(city)} changed={reload} decided={reload} />
      </div>
      <div class="columns even driver-columns">
        <div class="stack">
          <Part title={t('Profile', 'Profil')}>
            <Obstacles driver={driver} />
            <Person {...props} />
          </Part>
          <Submitted {...props} />
          <Account id={id} />
        </div>
        <div class="stack">
          <Money {...props} />
          <Past {...props} />
        </div>
      </div>
    </main>
  );
}

interface DetailsProps {
  id: string;
  city: LiveCity;
  /** Called with each version of the driver, so that the list shows the same. */
  loaded: (driver: Driver) => void;
  decided: (driver: Driver) => void;
}

/** The driver beside the list. */
export function DriverDetails({ id, city, loaded, decided }: DetailsProps) {
  const { value: driver, problem, reload } = useDriver(id);
  const report = useRef(loaded);
  useEffect(() => {
    if (driver) report.current(driver);
  }, [driver]);
  if (!driver) {
    return (
      <Part title={t('Driver', 'Fahrer')}>
        <Waiting problem={problem} reload={reload} lines={10} />
      </Part>
    );
  }
  const props = { driver, city, changed: reload };
  return (
    <>
      <section class="card part driver-head">
        <div class="part-head">
          <h2 translate={false}>{nameOf(driver)}</h2>
          <Standing driver={driver} />
          <Now city={city} driver={id} />
        </div>
        <DriverActions driver={driver} today={dayIn(city)} changed={reload} decided={decided} />
        <Obstacles driver={driver} />
        <Person {...props} />
      </section>
      <ByUrgency {...props} />
      <Past {...props} />
      <Account id={id} />
    </>
  );
}

/** What waits for a decision comes first, and otherwise the earnings. The order stays while the operator works. */
function ByUrgency(props: PartProps) {
  const [isWaiting] = useState(awaitsApproval(props.driver));
  const parts = [<Money key="money" {...props} />, <Submitted key="submitted" {...props} />];
  return <>{isWaiting ? parts.toReversed() : parts}</>;
}

function Submitted({ driver, city, changed }: PartProps) {
  return (
    <>
      <Papers driver={driver} today={dayIn(city)} changed={changed} />
      <Vehicles driver={driver} city={city} changed={changed} />
    </>
  );
}

function Money({ driver, city }: PartProps) {
  if (!may('payments:read')) return null;
  return (
    <>
      <Earnings driver={driver.id} name={nameOf(driver)} city={city} />
      {isOfHouse() && <PayoutAccount driver={driver.id} />}
    </>
  );
}

function Past({ driver: { id, version }, city }: PartProps) {
  return (
    <>
      <PersonTrips filter={{ driver: id }} city={city} />
      {isOfHouse() && may('audit:read') && <History key={version} account={`drivers/${id}`} zone={city.city.time_zone} />}
    </>
  );
}

function Account({ id }: { id: string }) {
  return (
    <Part title={t('Account', 'Konto')}>
      <TextOffers id={id} />
      {isOfHouse() && isAdministrator() && <Privacy kind="drivers" id={id} />}
    </Part>
  );
}

function Obstacles({ driver }: { driver: Driver }) {
  const lasting = lastingObstacles(driver).join(' · ');
  const { suspension_reason: reason } = driver;
  return (
    <>
      {reason && <p class="driver-note">{t(`Suspended or rejected: ${reason}`, `Gesperrt oder abgelehnt: ${reason}`)}</p>}
      {lasting && <p class="driver-note">{t(`Cannot go online. ${lasting}`, `Kann nicht online gehen. ${lasting}`)}</p>}
    </>
  );
}
