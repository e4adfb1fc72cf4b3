/** What few rides need: more people, luggage, features of the car, a note, stops, and another passenger. Each change counts at once. */
import type { City } from '../../../shared/src/gateway/cities';
import { needName } from '../../../shared/src/trip/needs';
import { texts } from '../../../shared/src/locale/texts';
import { Dialog } from '../parts/dialog';
import { Icon, type IconName } from '../parts/icon';
import { NoteField } from './note-field';
import { change, chooseNeeds, needs, plan } from './plan';
import { t as common } from '../texts';

const t = texts(
  { passengers: 'People', luggage: 'Bags', needs: 'Vehicle requirements', forOther: 'For someone else', way: 'Stops and entrances' },
  { passengers: 'Personen', luggage: 'Gepäckstücke', needs: 'Was der Wagen bieten muss', forOther: 'Für jemand anderen', way: 'Halte und Eingänge' },
);

/** The gateway refuses more. */
const LUGGAGE_MAX = 20;

export function OptionsDialog({ city, show, close }: { city: City; show: (dialog: 'way' | 'passenger') => void; close: () => void }) {
  const { passengers = 1, luggage = 0, note = '', passenger } = plan.value;
  const seats = Math.max(...city.products.map((product) => product.seats));
  const want = (id: string, isWanted: boolean) => chooseNeeds(isWanted ? [...needs.value, id] : needs.value.filter((one) => one !== id));
  return (
    <Dialog title={common().options} close={close}>
      <div class="pair">
        <Count label={t().passengers} from={1} to={seats} value={passengers} choose={(count) => change({ passengers: count })} />
        <Count label={t().luggage} from={0} to={LUGGAGE_MAX} value={luggage} choose={(count) => change({ luggage: count })} />
      </div>
      {city.needs.length > 0 && (
        <fieldset class="needs">
          <legend>{t().needs}</legend>
          {city.needs.map((need) => (
            <label key={need.id} class="check">
              <input type="checkbox" checked={needs.value.includes(need.id)} onChange={(event) => want(need.id, event.currentTarget.checked)} />
              {needName(need)}
            </label>
          ))}
        </fieldset>
      )}
      <NoteField text={note} change={(text) => change({ note: text })} />
      <ul class="list">
        <Further icon="place" text={t().way} go={() => show('way')} />
        <Further icon="person" text={passenger ? common().rideFor(passenger.name) : t().forOther} go={() => show('passenger')} />
      </ul>
      <button class="main" onClick={close}>
        {common().done}
      </button>
    </Dialog>
  );
}

function Further({ icon, text, go }: { icon: IconName; text: string; go: () => void }) {
  return (
    <li>
      <button class="row" onClick={go}>
        <Icon name={icon} />
        <strong>{text}</strong>
        <Icon name="next" size={20} />
      </button>
    </li>
  );
}

function Count({ label, from, to, value, choose }: { label: string; from: number; to: number; value: number; choose: (count: number) => void }) {
  return (
    <label>
      {label}
      <select value={value} onChange={(event) => choose(Number(event.currentTarget.value))}>
        {Array.from({ length: to - from + 1 }, (_, index) => from + index).map((count) => (
          <option key={count} value={count}>
            {count}
          </option>
        ))}
      </select>
    </label>
  );
}
