// The list of the rides that the desk has ordered.
const api = '/v1/desks/' + key;
const RUNNING = ['REQUESTED', 'OFFERED', 'EN_ROUTE', 'ARRIVED', 'IN_PROGRESS'];
const CANCELLABLE = ['SCHEDULED', 'REQUESTED', 'OFFERED', 'EN_ROUTE', 'ARRIVED'];
const STATES = {
  SCHEDULED: ['Booked', 'Gebucht'],
  REQUESTED: ['We are looking for a driver', 'Wir suchen einen Fahrer'],
  OFFERED: ['We are looking for a driver', 'Wir suchen einen Fahrer'],
  EN_ROUTE: ['The car is on the way', 'Der Wagen ist unterwegs'],
  ARRIVED: ['The car is waiting', 'Der Wagen wartet'],
  IN_PROGRESS: ['On the way to the destination', 'Unterwegs zum Ziel'],
  COMPLETED: ['Arrived', 'Angekommen'],
  EXPIRED: ['No driver was found. Please order again.', 'Es wurde kein Fahrer gefunden. Bitte bestellen Sie neu.'],
  CANCELLED: ['Cancelled', 'Storniert'],
};

function newKey() {
  const digit = () => (crypto.getRandomValues(new Uint8Array(1))[0] % 16).toString(16);
  return 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'.replace(/x/g, digit);
}

function dayAndTime(at) {
  const options = { weekday: 'short', day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' };
  if (first.time_zone) options.timeZone = first.time_zone;
  return new Intl.DateTimeFormat(lang, options).format(new Date(at));
}

const placeName = (place) => (place && (place.name || place.address)) || '';

function showTrip(list, trip, cancel) {
  const row = add(list, 'div', 'trip');
  const name = trip.passenger ? trip.passenger.name : '';
  const fields = trip.billing ? trip.billing.fields.map((field) => field.label + ' ' + field.value) : [];
  add(row, 'p', 'name', [name].concat(fields).filter(Boolean).join(' · '));
  const state = STATES[trip.state];
  const mood = { ARRIVED: 'done', EXPIRED: 'problem' }[trip.state];
  add(row, 'p', mood, dayAndTime(trip.pickup_at || trip.created_at) + ' · ' + say(state[0], state[1]));
  const vehicle = trip.driver_profile && trip.driver_profile.vehicle;
  if (vehicle) add(row, 'p', '', vehicle.plate + ' · ' + [vehicle.colour, vehicle.make, vehicle.model].join(' '));
  const isOpen = CANCELLABLE.indexOf(trip.state) >= 0;
  if (isOpen && trip.needs_code) add(row, 'p', '', say('Code for the driver: ', 'Code für den Fahrer: ') + trip.start_code);
  const price = isOpen || trip.state === 'IN_PROGRESS' ? trip.fare : trip.charge;
  const way = [trip.pickup_place, trip.dropoff_place].map(placeName).filter(Boolean).join(' → ');
  add(row, 'p', 'soft', [way, price && price.amount_minor && money(price)].filter(Boolean).join(' · '));
  if (!isOpen) return;
  const button = add(row, 'button', '', say('Cancel', 'Stornieren'));
  button.setAttribute('aria-label', say('Cancel the ride of ', 'Fahrt stornieren: ') + name);
  button.onclick = () => cancel(trip, name);
}

/** Shows the rides and keeps them current. `onFirst` gets the first list. Returns a function that reads them at once. */
function tripList(explain, onFirst) {
  const section = add(main, 'section');
  add(section, 'h2', '', say('Rides', 'Fahrten'));
  const problem = add(section, 'p', 'problem');
  problem.setAttribute('role', 'alert');
  const list = add(section, 'div');
  let shown = null;
  let asked = 0;
  const cancel = (trip, name) => {
    const fee = trip.driver ? say(' This can cost a fee.', ' Das kann eine Gebühr kosten.') : '';
    if (!confirm(say('Cancel the ride of ' + name + '?', 'Die Fahrt von ' + name + ' stornieren?') + fee)) return;
    problem.textContent = '';
    load(api + '/cancel', { trip: trip.id }, newKey()).then(read, (error) => (problem.textContent = explain(error)));
  };
  const read = repeat(() => {
    const number = ++asked;
    return load(api + '/trips').then(
      (page) => {
        if (shown === null) onFirst(page.trips);
        const text = JSON.stringify(page.trips);
        // A late answer must not replace a newer one, and a list that is drawn again loses the focus.
        if (number === asked && text !== shown) {
          list.textContent = '';
          if (!page.trips.length) add(list, 'p', 'soft', say('No ride has been ordered here yet.', 'Hier wurde noch keine Fahrt bestellt.'));
          page.trips.forEach((trip) => showTrip(list, trip, cancel));
          shown = text;
        }
        return page.trips.some((trip) => RUNNING.indexOf(trip.state) >= 0) ? 5 : 30;
      },
      (error) => {
        if (error.status !== 404 && error.status !== 409) return 5;
        problem.textContent = explain(error);
        return 0;
      },
    );
  });
  read();
  return read;
}
