/** The fields that most orders leave empty. They are folded, so that the keyboard passes them quickly. */
import type { ComponentChildren, RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { PLACE_TEXT_MAX, STOPS_MAX } from '../../../shared/src/places/chosen-place';
import type { ServedCity } from '../city/served';
import type { City } from '../live/feed';
import { t } from '../locale/language';
import { PlaceField } from './place-field';
import type { Place } from './places';
import { destinationOf, type Ride, type Stop } from './ride';

/** The limits of the gateway. */
const WAIT_MAX_MIN = 60;
const LUGGAGE_MAX = 20;

interface Props {
  city: City;
  served: ServedCity | undefined;
  ride: Ride;
  change: (ride: Partial<Ride>) => void;
  usual: readonly Place[];
  /** Whether the caller is expected to order for somebody else, as a hotel does. */
  isForOthers: boolean;
  passengerField: RefObject<HTMLInputElement | null>;
  /** Moves the focus on, after Enter in a field. */
  next: () => void;
  children?: ComponentChildren;
}

export function Folds({ city, served, ride, change, usual, isForOthers, passengerField, next, children }: Props) {
  const dropoff = destinationOf(ride);
  const hasWords = [ride.pickup, dropoff].some((place) => place?.chosen?.entrance || place?.chosen?.note);
  const onKey = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || event.defaultPrevented || !(event.target instanceof HTMLInputElement)) return;
    event.preventDefault();
    next();
  };
  return (
    // oxlint-disable-next-line jsx-a11y/no-static-element-interactions -- The keys come from the fields in it.
    <div class="folds" onKeyDown={onKey}>
      <Fold title={t('Other passenger', 'Anderer Fahrgast')} isFilled={!!ride.passengerName} isOpen={isForOthers}>
        <div class="pair">
          <label>
            {t('Passenger name', 'Name des Fahrgasts')}
            <input ref={passengerField} value={ride.passengerName} onInput={(event) => change({ passengerName: event.currentTarget.value })} required={!!ride.passengerPhone.trim()} maxLength={100} autocomplete="off" placeholder={t('Ms Gruber, room 12', 'Frau Gruber, Zimmer 12')} />
          </label>
          <label>
            {t('Passenger phone (optional)', 'Telefon des Fahrgasts (optional)')}
            <input type="tel" value={ride.passengerPhone} onInput={(event) => change({ passengerPhone: event.currentTarget.value })} maxLength={40} autocomplete="off" />
          </label>
        </div>
      </Fold>
      <Fold title={t('Entrances', 'Eingänge')} isFilled={hasWords}>
        <PlaceWords where={t('at the pickup', 'am Abholort')} place={ride.pickup} change={(pickup) => change({ pickup })} />
        <PlaceWords where={t('at the destination', 'am Ziel')} place={dropoff} change={(place) => change({ dropoff: place })} />
        <small class="hint">{t('Saved with the address for this caller’s next booking.', 'Wird für die nächste Bestellung dieses Anrufers mit der Adresse gespeichert.')}</small>
      </Fold>
      <Fold title={t('Stops', 'Zwischenhalte')} isFilled={ride.stops.length > 0}>
        <Stops city={city} ride={ride} change={change} usual={usual} />
      </Fold>
      <Fold title={t('Passengers and luggage', 'Personen und Gepäck')} isFilled={!!(ride.passengers || ride.luggage)}>
        <Counts served={served} ride={ride} change={change} />
      </Fold>
      {children}
    </div>
  );
}

export function Fold({ title, isFilled, isOpen = false, children }: { title: string; isFilled: boolean; isOpen?: boolean; children: ComponentChildren }) {
  return (
    // Browsers cannot show the mistake of a field that is folded away.
    <details open={isOpen} onInvalidCapture={(event) => (event.currentTarget.open = true)}>
      <summary>
        {title}
        {isFilled && ' ✓'}
      </summary>
      <div>{children}</div>
    </details>
  );
}

function PlaceWords({ where, place, change }: { where: string; place: Place | undefined; change: (place: Place) => void }) {
  const field = (key: 'entrance' | 'note', label: string) => (
    <label>
      {label} {where}
      <input
        value={place?.chosen?.[key] ?? ''}
        onInput={(event) => place && change({ ...place, chosen: { ...place.chosen, [key]: event.currentTarget.value } })}
        disabled={!place}
        maxLength={PLACE_TEXT_MAX}
        autocomplete="off"
      />
    </label>
  );
  return (
    <div class="pair">
      {field('entrance', t('Entrance', 'Eingang'))}
      {field('note', t('Note', 'Notiz'))}
    </div>
  );
}

function Stops({ city, ride: { stops, pickup }, change, usual }: Pick<Props, 'city' | 'ride' | 'change' | 'usual'>) {
  const replace = (old: Stop, ...others: Stop[]) => change({ stops: stops.flatMap((stop) => (stop === old ? others : [stop])) });
  const add = () => change({ stops: [...stops, { key: (stops.at(-1)?.key ?? 0) + 1, place: undefined, waitMin: '' }] });
  return (
    <>
      {stops.map((stop, index) => (
        <StopFields key={stop.key} city={city} number={index + 1} stop={stop} usual={usual} near={pickup} change={(changed) => replace(stop, changed)} remove={() => replace(stop)} />
      ))}
      {stops.length < STOPS_MAX && (
        <button type="button" onClick={add}>
          {t('Add a stop', 'Zwischenhalt hinzufügen')}
        </button>
      )}
    </>
  );
}

interface StopProps {
  city: City;
  number: number;
  stop: Stop;
  usual: readonly Place[];
  near: Place | undefined;
  change: (stop: Stop) => void;
  remove: () => void;
}

function StopFields({ city, number, stop, usual, near, change, remove }: StopProps) {
  const input = useRef<HTMLInputElement>(null);
  const wait = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  const choose = (place: Place | undefined) => {
    change({ ...stop, place });
    if (place) wait.current?.focus();
  };
  return (
    <div class="stop">
      <PlaceField label={t(`Stop ${number}`, `Halt ${number}`)} city={city} input={input} value={stop.place} choose={choose} usual={usual} near={near} />
      <label>
        {t('Wait, min', 'Warten, min')}
        <input ref={wait} type="number" min={0} max={WAIT_MAX_MIN} placeholder="0" value={stop.waitMin} onInput={(event) => change({ ...stop, waitMin: event.currentTarget.value })} />
      </label>
      <button type="button" class="quiet icon" onClick={remove} aria-label={t(`Remove stop ${number}`, `Halt ${number} entfernen`)}>
        ✕
      </button>
    </div>
  );
}

function Counts({ served, ride, change }: Pick<Props, 'served' | 'ride' | 'change'>) {
  const products = served?.products ?? [];
  const setPassengers = (passengers: string) => {
    const large = products.filter((product) => product.seats >= Number(passengers));
    const product = large.find((one) => one.id === ride.product) ?? large[0];
    change({ passengers, product: product?.id ?? ride.product });
  };
  return (
    <div class="pair">
      <label>
        {t('Passengers', 'Fahrgäste')}
        <input type="number" min={1} max={served && Math.max(...products.map((product) => product.seats))} placeholder="1" value={ride.passengers} onInput={(event) => setPassengers(event.currentTarget.value)} />
      </label>
      <label>
        {t('Bags', 'Gepäckstücke')}
        <input type="number" min={0} max={LUGGAGE_MAX} placeholder="0" value={ride.luggage} onInput={(event) => change({ luggage: event.currentTarget.value })} />
      </label>
    </div>
  );
}
