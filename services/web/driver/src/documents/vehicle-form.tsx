/** A new vehicle, or a new version of one with the same plate. */
import { post } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { lineName } from '../../../shared/src/trip/line-names';
import { needName } from '../../../shared/src/trip/needs';
import { texts } from '../../../shared/src/locale/texts';
import { setProfile } from './profile';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    plate: 'Plate',
    make: 'Make',
    model: 'Model',
    colour: 'Colour',
    seats: 'Passenger seats',
    products: 'Vehicle types',
    features: 'Equipment',
    send: 'Submit vehicle',
  },
  {
    plate: 'Kennzeichen',
    make: 'Marke',
    model: 'Modell',
    colour: 'Farbe',
    seats: 'Fahrgastplätze',
    products: 'Fahrzeugarten',
    features: 'Merkmale',
    send: 'Fahrzeug senden',
  },
);

export function VehicleForm({ city, done }: { city: City; done: () => void }) {
  const { isBusy, problem, run } = useAction();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '').trim();
    const vehicle = {
      plate: text('plate').toUpperCase(),
      make: text('make'),
      model: text('model'),
      colour: text('colour'),
      seats: Number(text('seats')),
      products: fields.getAll('product').map(String),
      features: fields.getAll('feature').map(String),
    };
    run(async () => {
      setProfile(await post('/v1/driver/profile', { vehicles: [vehicle] }));
      done();
    });
  };
  const field = (name: 'plate' | 'make' | 'model' | 'colour') => (
    <label>
      {t()[name]}
      <input name={name} required maxLength={name === 'plate' ? 20 : 60} autocomplete="off" />
    </label>
  );
  return (
    <form onSubmit={submit}>
      {field('plate')}
      <div class="pair">
        {field('make')}
        {field('model')}
      </div>
      <div class="pair">
        {field('colour')}
        <label>
          {t().seats}
          <input name="seats" type="number" min={1} max={60} defaultValue="4" required />
        </label>
      </div>
      <fieldset>
        <legend>{t().products}</legend>
        {city.products.map((product, index) => (
          <label key={product.id} class="check">
            <input type="checkbox" name="product" value={product.id} defaultChecked={index === 0} />
            {lineName(city.price_lines, product.name)}
          </label>
        ))}
      </fieldset>
      {city.needs.length > 0 && (
        <fieldset>
          <legend>{t().features}</legend>
          {city.needs.map((need) => (
            <label key={need.id} class="check">
              <input type="checkbox" name="feature" value={need.id} />
              {needName(need)}
            </label>
          ))}
        </fieldset>
      )}
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy}>
        {t().send}
      </button>
    </form>
  );
}
