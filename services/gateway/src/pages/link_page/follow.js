const title = add(main, 'h1');
title.setAttribute('aria-live', 'polite');
const plate = add(main, 'span', 'plate');
const car = add(main, 'span', 'soft');
const way = add(main, 'p', 'soft');
const last = say('This is the last known state.', 'Das ist der letzte bekannte Stand.');
const soon = say('The page continues as soon as it is back.', 'Die Seite macht weiter, sobald sie wieder da ist.');
const late = add(main, 'p', 'problem', say('No connection. ', 'Keine Verbindung. ') + (first ? last : soon));
late.hidden = true;

function heading(trip) {
  const eta = trip.position && trip.position.eta_s;
  const name = (trip.driver && trip.driver.first_name) || say('The driver', 'Der Fahrer');
  switch (trip.state) {
    case 'SCHEDULED':
      if (trip.waits_for_call) return say('The car comes when you call', 'Der Wagen kommt, wenn Sie anrufen');
      return say('Booked for ', 'Gebucht für ') + clockTime(trip.pickup_at, trip.time_zone);
    case 'REQUESTED':
    case 'OFFERED':
      return say('We are looking for a driver', 'Wir suchen einen Fahrer');
    case 'EN_ROUTE':
      return eta ? name + say(' arrives in ', ' kommt in ') + minutes(eta) : name + say(' is on the way', ' ist unterwegs');
    case 'ARRIVED':
      return name + say(' is at the pickup', ' wartet am Abholort');
    case 'IN_PROGRESS':
      return eta ? say('Arrives in ', 'Ankunft in ') + minutes(eta) : say('On the way', 'Unterwegs');
    case 'COMPLETED':
      return say('The ride has ended', 'Die Fahrt ist beendet');
    case 'EXPIRED':
      return say('No driver was found', 'Es wurde kein Fahrer gefunden');
    default:
      return say('The ride was cancelled', 'Die Fahrt wurde storniert');
  }
}

function show(trip) {
  if (!trip) {
    title.textContent = say('This link has expired', 'Dieser Link gilt nicht mehr');
    plate.hidden = car.hidden = true;
    way.textContent = say('A ride can be followed until half an hour after its end.', 'Eine Fahrt ist bis eine halbe Stunde nach ihrem Ende zu sehen.');
    map({});
    return;
  }
  const text = heading(trip);
  if (title.textContent !== text) title.textContent = text;
  document.title = text;
  const vehicle = trip.driver && trip.driver.vehicle;
  plate.hidden = car.hidden = !vehicle;
  if (vehicle) {
    plate.textContent = vehicle.plate;
    const changed = trip.car_changed && trip.state === 'EN_ROUTE' ? say('Your car has changed: ', 'Ihr Wagen hat gewechselt: ') : '';
    car.textContent = changed + [vehicle.colour, vehicle.make, vehicle.model].join(' ');
  }
  const stops = (trip.stops || []).map((stop) => stop.address || say('Stop', 'Zwischenhalt'));
  const end = trip.dropoff ? trip.dropoff_address : say('destination open', 'Ziel offen');
  way.textContent = [trip.pickup_address].concat(stops, end).filter(Boolean).join(' → ');
  const rides = trip.state === 'IN_PROGRESS';
  map({ pickup: rides ? null : trip.pickup, dropoff: trip.position && !rides ? null : trip.dropoff, car: trip.position }, trip.route);
}

/** Seconds until the page asks for the trip again. */
function pause(trip) {
  if (['COMPLETED', 'CANCELLED', 'EXPIRED'].indexOf(trip.state) >= 0) return 0;
  return trip.position ? 4 : 12;
}

const run = repeat(() =>
  load('/v1/links/' + key).then(
    (trip) => {
      late.hidden = true;
      show(trip);
      return pause(trip);
    },
    (error) => {
      late.hidden = error.status === 404;
      if (!late.hidden) return 4;
      show(null);
      return 0;
    },
  ),
);
if (first) {
  show(first);
  if (pause(first)) setTimeout(run, pause(first) * 1000);
} else {
  // The link has ended, or the trip could not be read when the page was opened.
  title.textContent = say('One moment …', 'Einen Moment …');
  plate.hidden = car.hidden = true;
  map({});
  run();
}
