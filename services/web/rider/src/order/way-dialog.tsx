/** The details of the way: the entrance and a note for each place, and stops with their waiting times. */
import type { ComponentChildren } from 'preact';
import { PLACE_TEXT_MAX, STOPS_MAX } from '../../../shared/src/places/chosen-place';
import { minutes } from '../../../shared/src/locale/local';
import { texts } from '../../../shared/src/locale/texts';
import { Dialog } from '../parts/dialog';
import { change, plan, type Stop } from './plan';
import type { NamedPlace } from '../places/recent';

const t = texts(
  {
    title: 'Stops and entrances',
    entrance: 'Entrance',
    note: 'Note',
    example: 'Ring twice',
    wait: 'The car waits',
    noWait: 'Brief stop',
    remove: 'Remove the stop',
    add: 'Add a stop',
    hint: 'Entrances and notes are saved with the place for your next ride.',
    done: 'Done',
  },
  {
    title: 'Halte und Eingänge',
    entrance: 'Eingang',
    note: 'Notiz',
    example: 'Zweimal läuten',
    wait: 'Der Wagen wartet',
    noWait: 'Nur kurz',
    remove: 'Halt entfernen',
    add: 'Zwischenhalt hinzufügen',
    hint: 'Eingänge und Notizen bleiben für Ihre nächste Fahrt beim Ort.',
    done: 'Fertig',
  },
);

const WAITS_S = [0, 2, 5, 10, 15, 20, 30, 45, 60].map((count) => count * 60);

export function WayDialog({ close }: { close: () => void }) {
  const { from, stops = [], to } = plan.value;
  const replace = (old: Stop, ...others: Stop[]) => change({ stops: stops.flatMap((stop) => (stop === old ? others : [stop])) });
  return (
    <Dialog title={t().title} close={close}>
      {from && <PlaceFields place={from} save={(place) => change({ from: place })} />}
      {stops.map((stop) => (
        <PlaceFields key={`${stop.lat} ${stop.lon}`} place={stop} save={(place) => replace(stop, { ...stop, ...place })}>
          <label>
            {t().wait}
            <select value={stop.wait_s} onChange={(event) => replace(stop, { ...stop, wait_s: Number(event.currentTarget.value) })}>
              {WAITS_S.map((seconds) => (
                <option key={seconds} value={seconds}>
                  {seconds ? minutes(seconds) : t().noWait}
                </option>
              ))}
            </select>
          </label>
          <button onClick={() => replace(stop)}>{t().remove}</button>
        </PlaceFields>
      ))}
      {to && stops.length < STOPS_MAX && (
        <a class="button" href="/ride/search?for=stop">
          {t().add}
        </a>
      )}
      {to && <PlaceFields place={to} save={(place) => change({ to: place })} />}
      <p class="hint">{t().hint}</p>
      <button class="main" onClick={close}>
        {t().done}
      </button>
    </Dialog>
  );
}

function PlaceFields({ place, save, children }: { place: NamedPlace; save: (place: NamedPlace) => void; children?: ComponentChildren }) {
  const field = (key: 'entrance' | 'note', placeholder = '') => (
    <label>
      {t()[key]}
      <input
        value={place.chosen?.[key] ?? ''}
        onInput={(event) => save({ ...place, chosen: { ...place.chosen, [key]: event.currentTarget.value } })}
        maxLength={PLACE_TEXT_MAX}
        placeholder={placeholder}
        autocomplete="off"
      />
    </label>
  );
  return (
    <fieldset class="place-fields">
      <legend>{place.name}</legend>
      <div class="pair">
        {field('entrance')}
        {field('note', t().example)}
        {children}
      </div>
    </fieldset>
  );
}
