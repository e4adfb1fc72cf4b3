/** When, where and up to which price rides may be ordered at a customer's cost. */
import { useRef, useState } from 'preact/hooks';
import { distance } from '../../../../shared/src/locale/format';
import { PlaceField } from '../../book/place-field';
import type { Place } from '../../book/places';
import { fieldText, quantityOf, storedNumber } from '../../city/quantity';
import { t, words } from '../../locale/language';
import type { City } from '../../live/feed';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, textOf } from '../../parts/ask';
import { Row } from '../../parts/row';
import { Card } from './card';
import { inCity, saveChange, type Customer, type CustomerProps } from './customer';
import { Rows, rowsIn } from './rows';

type Rules = Required<Customer['rules']>;
type Hours = Rules['hours'][number];
type Area = Rules['areas'][number];

/** The limits of the gateway. */
const HOURS_MAX = 20;
const AREAS_MAX = 50;
const FIRST_RADIUS_M = 500;
const NO_PLACES: readonly Place[] = [];
const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'].map(words);

function hoursText({ weekdays = [], from, to }: Hours): string {
  const days = weekdays.length % DAYS.length === 0 ? t('Every day', 'Jeden Tag') : weekdays.map((day) => DAYS[day - 1]).join(', ');
  return `${days} ${from}–${to}`;
}

export function OrderRules(props: CustomerProps) {
  const { city } = props;
  const { hours, areas, max_ride_minor: max } = props.customer.rules as Rules;
  const title = t('Booking rules', 'Bestellregeln');
  const submit = async (fields: FormData) => {
    const rules = {
      hours: rowsIn(fields, 'hours').map(hoursIn),
      areas: rowsIn(fields, 'areas').map((row) => areaIn(row, city)),
      max_ride_minor: amountIn(fields, 'max_ride', city.currency)?.amount_minor ?? null,
    };
    return saveChange(props, { rules });
  };
  const dialog = (close: () => void) => (
    <Ask title={title} action={t('Save', 'Speichern')} submit={submit} close={close}>
      <AmountField name="max_ride" label={t('Maximum fare (optional)', 'Höchstpreis je Fahrt (optional)')} currency={city.currency} minor={max} />
      <Rows name="hours" legend={t('Only with a pickup at these times', 'Nur mit Abholung zu diesen Zeiten')} items={hours} max={HOURS_MAX} add={t('Add a time', 'Zeit hinzufügen')} renderRow={(one, field) => <HoursFields hours={one} field={field} />} />
      <Rows name="areas" legend={t('Only from or to these places', 'Nur von oder zu diesen Orten')} items={areas} max={AREAS_MAX} add={t('Add a place', 'Ort hinzufügen')} renderRow={(one, field) => <AreaFields city={city} area={one} field={field} />} />
    </Ask>
  );
  const lines = (texts: string[], otherwise: string) => (texts.length > 0 ? texts.map((text) => <div key={text}>{text}</div>) : otherwise);
  return (
    <Card title={title} dialog={dialog}>
      <dl class="facts">
        <Row name={t('When', 'Wann')}>{lines(hours.map(hoursText), t('At any time', 'Jederzeit'))}</Row>
        <Row name={t('From or to', 'Von oder nach')}>{lines(areas.map((area) => `${area.title} (${distance(area.radius_m)})`), t('Anywhere', 'Überall'))}</Row>
        <Row name={t('Maximum fare', 'Höchstpreis')}>{max ? inCity(max, city) : t('None', 'Keiner')}</Row>
      </dl>
    </Card>
  );
}

function HoursFields({ hours, field }: { hours: Hours | undefined; field: (name: string) => string }) {
  return (
    <>
      <label>
        {t('From', 'Von')}
        <input name={field('from')} type="time" required defaultValue={hours?.from ?? '06:00'} />
      </label>
      <label>
        {t('Until', 'Bis')}
        <input name={field('to')} type="time" required defaultValue={hours?.to ?? '20:00'} />
      </label>
      <div class="row-days" role="group" aria-label={t('Days', 'Tage')}>
        {DAYS.map((name, at) => (
          <label key={name} class="choice">
            <input name={field('day')} value={at + 1} type="checkbox" defaultChecked={!hours?.weekdays?.length || hours.weekdays.includes(at + 1)} /> {name}
          </label>
        ))}
      </div>
    </>
  );
}

function hoursIn(row: FormData): Hours {
  const weekdays = row.getAll('day').map(Number);
  // For the gateway, hours without a day apply on every day.
  if (weekdays.length === 0) throw new Error(t('Choose at least one day for each time.', 'Wählen Sie für jede Zeit mindestens einen Tag.'));
  return { weekdays, from: textOf(row, 'from'), to: textOf(row, 'to') };
}

const radiusQuantity = (city: City) => quantityOf('radius_m', city.currency);

function AreaFields({ city, area, field }: { city: City; area: Area | undefined; field: (name: string) => string }) {
  const input = useRef<HTMLInputElement>(null);
  const [place, setPlace] = useState<Place | undefined>(area && { name: area.title, ...area.centre });
  const radius = area?.radius_m ?? FIRST_RADIUS_M;
  return (
    <>
      <PlaceField label={t('Place', 'Ort')} city={city} input={input} value={place} choose={setPlace} usual={NO_PLACES} near={undefined} />
      <input type="hidden" name={field('before')} value={place ? JSON.stringify({ title: place.name, centre: { lat: place.lat, lon: place.lon }, radius_m: radius }) : ''} />
      <label>
        {t('Within', 'Im Umkreis von')}
        <span class="amount">
          <input name={field('radius')} inputMode="decimal" autocomplete="off" required defaultValue={fieldText(radius, radiusQuantity(city))} />
          {radiusQuantity(city).unit}
        </span>
      </label>
    </>
  );
}

function areaIn(row: FormData, city: City): Area {
  if (!textOf(row, 'before')) throw new Error(t('Choose each place from its list.', 'Wählen Sie jeden Ort aus seiner Liste.'));
  const before = JSON.parse(textOf(row, 'before')) as Area;
  const radius = storedNumber(textOf(row, 'radius'), radiusQuantity(city), before.radius_m);
  if (radius === undefined) throw new Error(t(`Enter a number for the distance around ${before.title}.`, `Geben Sie eine Zahl für den Umkreis von ${before.title} ein.`));
  return { ...before, radius_m: radius };
}
