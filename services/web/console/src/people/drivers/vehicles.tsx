/** The vehicles of a driver beside their photos, with forms to change them. */
import { useState } from 'preact/hooks';
import { get, remove, type Schemas } from '../../../../shared/src/gateway/api';
import { plateKey } from '../../../../shared/src/photos/subject';
import { may } from '../fleets/me';
import type { LiveCity } from '../../live/feed';
import { Ask, textOf } from '../../parts/ask';
import { Part } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { say } from '../../parts/notice';
import { t, words } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { dayIn, looksOf, nameOf, type Driver } from './fleet';
import { Photos } from './photos/photos';
import { submitFor } from './submit';

type Vehicle = Schemas['VehicleView'];

interface Props {
  driver: Driver;
  city: LiveCity;
  changed: () => void;
}

export function Vehicles({ driver, city, changed }: Props) {
  const [dialog, setDialog] = useState<{ edit?: Vehicle; remove?: string }>();
  const close = () => setDialog(undefined);
  const use = (plate: string) => {
    const done = submitFor(driver, { vehicle_in_use: plate }).finally(changed);
    done.then(say, (error: Error) => say(problemText(error)));
  };
  const removeIt = async () => {
    await remove('/v1/operator/drivers/{id}/vehicles', { id: driver.id, query: { plate: dialog?.remove } }).finally(changed);
    return t(`The vehicle ${dialog?.remove} is removed.`, `Das Fahrzeug ${dialog?.remove} ist entfernt.`);
  };
  const mayChange = may('drivers:write') && driver.state !== 'NEW';
  const otherVersion = (one: Vehicle) => driver.vehicles.find((other) => other !== one && plateKey(other.plate) === plateKey(one.plate));
  return (
    <Part title={t('Vehicles', 'Fahrzeuge')} aside={mayChange && <button onClick={() => setDialog({})}>{t('Add a vehicle…', 'Fahrzeug hinzufügen…')}</button>}>
      {driver.vehicles.length === 0 && <p class="empty">{t('The driver has no vehicle.', 'Der Fahrer hat kein Fahrzeug.')}</p>}
      <ul class="submissions">
        {driver.vehicles
          .filter((vehicle) => !vehicle.approved || !otherVersion(vehicle))
          .map((vehicle) => {
            const { plate } = vehicle;
            const before = otherVersion(vehicle);
            const isInUse = plateKey(plate) === plateKey(driver.vehicle_in_use ?? '');
            return (
              <li key={plateKey(plate)}>
                <div class="submission">
                  <h3>
                    <span translate={false}>{plate}</span> {isInUse && <span class="badge">{t('In use', 'Im Einsatz')}</span>} {!vehicle.approved && <span class="badge new">{t('New', 'Neu')}</span>}
                  </h3>
                  <p>{looksOf(vehicle)}</p>
                  <small>{offerOf(vehicle, city)}</small>
                  {before && <small>{t(`Replaces ${looksOf(before)} · ${offerOf(before, city)}`, `Ersetzt ${looksOf(before)} · ${offerOf(before, city)}`)}</small>}
                  {mayChange && (
                    <p class="submission-actions">
                      {!isInUse && (
                        <button class="quiet" aria-label={t(`Use: ${plate}`, `Benutzen: ${plate}`)} onClick={() => use(plate)}>
                          {t('Use', 'Benutzen')}
                        </button>
                      )}
                      <button class="quiet" aria-label={t(`Change: ${plate}`, `Ändern: ${plate}`)} onClick={() => setDialog({ edit: vehicle })}>
                        {t('Change…', 'Ändern…')}
                      </button>
                      <button class="quiet" aria-label={t(`Remove: ${plate}`, `Entfernen: ${plate}`)} onClick={() => setDialog({ remove: plate })}>
                        {t('Remove…', 'Entfernen…')}
                      </button>
                    </p>
                  )}
                </div>
                <Photos driver={driver} subjects={[{ subject: 'VEHICLE', plate }]} today={dayIn(city)} changed={changed} />
              </li>
            );
          })}
      </ul>
      {dialog?.remove && (
        <Ask title={t(`Remove the vehicle ${dialog.remove}`, `Fahrzeug ${dialog.remove} entfernen`)} action={t('Remove', 'Entfernen')} submit={removeIt} close={close}>
          <p>{t(`${nameOf(driver)} can drive only with an approved vehicle. Its photos are deleted.`, `${nameOf(driver)} kann nur mit einem zugelassenen Fahrzeug fahren. Seine Fotos werden gelöscht.`)}</p>
        </Ask>
      )}
      {dialog && !dialog.remove && <EditVehicle driver={driver} city={city} before={dialog.edit} changed={changed} close={close} />}
    </Part>
  );
}

const productName = (id: string, { city }: LiveCity) => city.products.find((one) => one.id === id)?.name ?? words(id);

function offerOf(one: Vehicle, city: LiveCity): string {
  return [t(`${one.seats} seats`, `${one.seats} Sitze`), ...one.products.map((id) => productName(id, city)), ...one.features.map(words)].join(' · ');
}

interface EditProps extends Props {
  before: Vehicle | undefined;
  close: () => void;
}

function EditVehicle({ driver, city: live, before, changed, close }: EditProps) {
  const { city } = live;
  const loaded = useLoaded('cities', () => get('/v1/cities'));
  const needs = loaded.value?.cities.find((one) => one.id === city.id)?.needs ?? [];
  const submit = (fields: FormData) => {
    const vehicle = {
      plate: before?.plate ?? textOf(fields, 'plate').toUpperCase(),
      make: textOf(fields, 'make'),
      model: textOf(fields, 'model'),
      colour: textOf(fields, 'colour'),
      seats: Number(textOf(fields, 'seats')),
      products: fields.getAll('product').map(String),
      features: fields.getAll('feature').map(String),
    };
    return submitFor(driver, { vehicles: [vehicle] }).finally(changed);
  };
  const field = (name: 'make' | 'model' | 'colour') => (
    <label>
      {words(name)}
      <input name={name} required maxLength={60} autocomplete="off" defaultValue={before?.[name]} />
    </label>
  );
  // The vehicle can have products and features of other cities, which stay as they are.
  const products = [...new Set([...city.products.map((one) => one.id), ...(before?.products ?? [])])];
  const features = [...new Set([...needs.map((one) => one.id), ...(before?.features ?? [])])];
  return (
    <Ask title={before ? t(`Vehicle ${before.plate}`, `Fahrzeug ${before.plate}`) : t(`New vehicle of ${nameOf(driver)}`, `Neues Fahrzeug von ${nameOf(driver)}`)} action={t('Save', 'Speichern')} submit={submit} close={close} isReady={!!loaded.value}>
      {!before && (
        <label>
          {t('Plate', 'Kennzeichen')}
          <input name="plate" required maxLength={20} autocomplete="off" />
        </label>
      )}
      {field('make')}
      {field('model')}
      {field('colour')}
      <label>
        {t('Passenger seats', 'Fahrgastplätze')}
        <input name="seats" type="number" min={1} max={60} required defaultValue={String(before?.seats ?? 4)} />
      </label>
      <Choices legend={t('Vehicle types', 'Fahrzeugarten')} name="product" options={products} nameOption={(id) => productName(id, live)} chosen={before?.products ?? products.slice(0, 1)} />
      {features.length > 0 && <Choices legend={t('Equipment', 'Merkmale')} name="feature" options={features} nameOption={words} chosen={before?.features ?? []} />}
    </Ask>
  );
}

interface ChoicesProps {
  legend: string;
  name: string;
  options: readonly string[];
  nameOption: (option: string) => string;
  chosen: readonly string[];
}

function Choices({ legend, name, options, nameOption, chosen }: ChoicesProps) {
  return (
    <fieldset>
      <legend>{legend}</legend>
      {options.map((option) => (
        <label key={option} class="choice">
          <input type="checkbox" name={name} value={option} defaultChecked={chosen.includes(option)} /> {nameOption(option)}
        </label>
      ))}
    </fieldset>
  );
}
