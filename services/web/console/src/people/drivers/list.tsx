/** The drivers of the fleet, with applications first, and the chosen one beside them. After a decision, the next application opens. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { isOfHouse, may } from '../fleets/me';
import type { LiveCity } from '../../live/feed';
import { addressWith, Nothing, Split, Switch, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { t, words } from '../../locale/language';
import { AddDriver } from './add';
import { DriverDetails } from './driver';
import { applicationsFirst, dayIn, expiryLevel, expiryText, LISTS, listed, loadFleet, nameOf, nextToExpire, nextWaiting, type Driver, type ListName } from './fleet';
import { useFleetNames } from './fleet-names';
import { Now, Standing } from './status';
import './drivers.css';

/** More rows are shown on request. */
const ROWS = 100;

export function DriversPage({ city }: { city: LiveCity }) {
  const fleet = useLoaded('', loadFleet);
  // Loading all drivers again after each decision would take up to a hundred requests.
  const [newer, setNewer] = useState<Readonly<Record<string, Driver>>>({});
  const [rows, setRows] = useState(ROWS);
  const list = (query.value.get('show') ?? 'all') as ListName;
  const text = query.value.get('find') ?? '';
  const chosen = query.value.get('driver');
  const drivers = (fleet.value?.drivers ?? []).map((driver) => {
    const other = newer[driver.id];
    return other && other.version >= driver.version ? other : driver;
  });
  const known = Object.hasOwn(LISTS, list) ? list : 'all';
  const today = dayIn(city);
  const shown = applicationsFirst(listed(drivers, known, text, today));
  const options = (Object.keys(LISTS) as ListName[]).map((key) => {
    const count = fleet.value ? drivers.filter((driver) => LISTS[key].has(driver, today)).length : undefined;
    return [key, LISTS[key].title, count] as const;
  });
  const loaded = (driver: Driver) => setNewer((before) => ({ ...before, [driver.id]: driver }));
  const decided = (driver: Driver) => {
    loaded(driver);
    const next = nextWaiting(shown, driver.id);
    if (next || known === 'waiting') setQuery({ driver: next?.id });
  };
  const openFirst = (event: SubmitEvent) => {
    event.preventDefault();
    if (shown[0]) setQuery({ driver: shown[0].id });
  };
  return (
    <main class="page drivers-page" data-chosen={!!chosen}>
      <div class="page-head">
        <h1>{t('Drivers', 'Fahrer')}</h1>
        <Switch name={t('Filter drivers', 'Fahrer filtern')} options={options} value={known} choose={(key) => setQuery({ show: key === 'all' ? undefined : key, driver: undefined })} />
        <form class="find-driver" onSubmit={openFirst}>
          <input
            type="search"
            aria-label={t('Find a driver', 'Fahrer suchen')}
            placeholder={t('Name, phone or plate', 'Name, Telefon, Kennzeichen')}
            value={text}
            onInput={(event) => setQuery({ find: event.currentTarget.value, driver: undefined }, true)}
          />
        </form>
        <span class="actions">
          {isOfHouse() && may('drivers:write') && (
            <a class="button" href="/console/drivers/import">
              {t('Import drivers', 'Fahrer importieren')}
            </a>
          )}
          {isOfHouse() && may('drivers:write') && (
            <button class="main" onClick={() => setQuery({ add: 'driver' }, true)}>
              {t('Add a driver…', 'Fahrer anlegen…')}
            </button>
          )}
        </span>
        {query.value.has('add') && <AddDriver city={city.city.id} close={() => setQuery({ add: undefined }, true)} />}
      </div>
      <Split name={t('Driver', 'Fahrer')} chosen={chosen} details={chosen && <DriverDetails id={chosen} city={city} loaded={loaded} decided={decided} />} close={() => setQuery({ driver: undefined })}>
        {!fleet.value ? (
          <Waiting problem={fleet.problem} reload={fleet.reload} lines={10} />
        ) : shown.length === 0 ? (
          <NoDrivers hasAny={drivers.length > 0} isDone={known === 'waiting' && !text} />
        ) : (
          <Table city={city} drivers={shown.slice(0, rows)} chosen={chosen} />
        )}
        {shown.length > rows && (
          <p class="more-rows">
            <button onClick={() => setRows(rows + ROWS)}>{t(`Show more of ${shown.length} drivers`, `Mehr von ${shown.length} Fahrern zeigen`)}</button>
          </p>
        )}
        {fleet.value?.isComplete === false && <p class="hint">{t(`Showing the newest ${drivers.length} drivers. Search to find the others.`, `Das sind die neuesten ${drivers.length} Fahrer. Die Suche findet alle.`)}</p>}
      </Split>
    </main>
  );
}

function NoDrivers({ hasAny, isDone }: { hasAny: boolean; isDone: boolean }) {
  if (!hasAny) {
    return (
      <Nothing title={t('No drivers yet', 'Es gibt noch keine Fahrer')}>
        <p>{t('Drivers apply in their app, or you add or import them here.', 'Fahrer bewerben sich in ihrer App, oder Sie legen sie hier an oder importieren sie.')}</p>
      </Nothing>
    );
  }
  return isDone ? (
    <Nothing title={t('Nothing to review', 'Alles ist geprüft')}>
      <p>{t('New applications, documents and photos appear here.', 'Neue Bewerbungen, Dokumente und Fotos erscheinen hier.')}</p>
    </Nothing>
  ) : (
    <Nothing title={t('No matching drivers', 'Kein Fahrer passt')}>
      <p>{t('Try another filter, or part of the name, phone number or plate.', 'Versuchen Sie eine andere Liste, oder einen Teil von Name, Telefonnummer oder Kennzeichen.')}</p>
    </Nothing>
  );
}

function Table({ city, drivers, chosen }: { city: LiveCity; drivers: readonly Driver[]; chosen: string | null }) {
  const today = dayIn(city);
  const fleetName = useFleetNames(isOfHouse() && drivers.some((driver) => driver.fleet));
  return (
    <div class="scrolls card">
      <table class="trips drivers">
        <thead>
          <tr>
            <th>{t('Driver', 'Fahrer')}</th>
            <th>{t('Status', 'Status')}</th>
            <th class="spare">{t('Now', 'Jetzt')}</th>
            <th class="spare">{t('Vehicle', 'Fahrzeug')}</th>
            <th class="spare">{t('Next expiry', 'Nächster Ablauf')}</th>
            <th class="spare">{t('Phone', 'Telefon')}</th>
          </tr>
        </thead>
        <tbody>
          {drivers.map((driver) => {
            const paper = nextToExpire(driver);
            const vehicle = driver.vehicles.find((one) => one.plate === driver.vehicle_in_use) ?? driver.vehicles[0];
            return (
              <tr key={driver.id} aria-current={driver.id === chosen}>
                <td>
                  <a class="opens" href={addressWith('driver', driver.id)} aria-current={driver.id === chosen} translate={false}>
                    {nameOf(driver)}
                  </a>
                  {chosen && <small translate={false}>{vehicle?.plate}</small>}
                  {driver.fleet && isOfHouse() && <small>{fleetName(driver.fleet)}</small>}
                </td>
                <td class="aside">
                  <Standing driver={driver} />
                </td>
                <td class="spare">
                  <Now city={city} driver={driver.id} />
                </td>
                <td class="spare" translate={false}>
                  {vehicle && (
                    <>
                      {vehicle.plate} <small>{`${vehicle.make} ${vehicle.model}`}</small>
                    </>
                  )}
                </td>
                <td class="spare" data-level={paper && expiryLevel(paper, today)}>
                  {paper && (
                    <>
                      {words(paper.kind)} <small>{expiryText(paper, today)}</small>
                    </>
                  )}
                </td>
                <td class="spare">{driver.phone && <a href={`tel:${driver.phone}`}>{driver.phone}</a>}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}
