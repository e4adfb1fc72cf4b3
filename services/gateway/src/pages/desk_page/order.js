// The form with which a desk gets a price and orders the ride.
const REASONS = {
  DESK_NOT_FOUND: ['This link has expired. Please ask the office for a new one.', 'Dieser Link gilt nicht mehr. Bitte fragen Sie die Zentrale nach einem neuen.'],
  CUSTOMER_BLOCKED: ['The account is blocked. Please call the office.', 'Das Kundenkonto ist gesperrt. Bitte rufen Sie die Zentrale an.'],
  CREDIT_LIMIT_REACHED: ['The credit limit of the account is reached. Please call the office.', 'Der Kreditrahmen des Kundenkontos ist ausgeschöpft. Bitte rufen Sie die Zentrale an.'],
  ORDER_OUTSIDE_HOURS: ['The account does not pay for rides at this time.', 'Fahrten zu dieser Zeit gehen nicht auf Rechnung.'],
  ORDER_OUTSIDE_AREAS: ['The account does not pay for rides between these addresses.', 'Fahrten zwischen diesen Adressen gehen nicht auf Rechnung.'],
  ORDER_OVER_LIMIT: ['The ride costs more than this desk may order.', 'Die Fahrt kostet mehr, als hier bestellt werden darf.'],
  COST_CENTRE_INVALID: ['This cost centre cannot be used. Please load the page again.', 'Diese Kostenstelle ist nicht möglich. Bitte laden Sie die Seite neu.'],
  QUOTE_EXPIRED: ['The price has expired. Please get it again.', 'Der Preis ist abgelaufen. Bitte fragen Sie ihn neu ab.'],
  OUT_OF_PICKUP_AREA: ['We do not pick up at this address.', 'An dieser Adresse holen wir nicht ab.'],
  PHONE_INVALID: ['Please check the phone number.', 'Bitte prüfen Sie die Telefonnummer.'],
  PICKUP_TIME_PASSED: ['This time has passed.', 'Diese Zeit ist schon vorbei.'],
  SCHEDULE_TOO_FAR: ['This time is too far ahead.', 'Diese Zeit liegt zu weit in der Zukunft.'],
  SETUP_INCOMPLETE: ['This ride cannot be ordered yet. Please call the office.', 'Diese Fahrt kann noch nicht bestellt werden. Bitte rufen Sie die Zentrale an.'],
  TRIP_STARTED: ['The ride has already begun.', 'Die Fahrt hat schon begonnen.'],
};

/** Whether the gateway has refused the request. After any other error, nobody knows whether it had an effect. */
const isRefusal = (error) => error.status < 500 && error.status !== 429 && error.reason !== 'REQUEST_IN_FLIGHT';

function explain(error) {
  if (error.reason === 'BILLING_FIELD_INVALID' && lang === 'de') {
    const fields = first.customer.fields.filter((field) => field.pattern).map((field) => field.label + ' (z. B. ' + field.example + ')');
    return 'Bitte prüfen Sie die Angaben für die Rechnung' + (fields.length ? ': ' + fields.join(', ') : '.');
  }
  const known = REASONS[error.reason];
  if (known) return say(known[0], known[1]);
  return isRefusal(error) ? error.message : say('No connection. Please try again.', 'Keine Verbindung. Bitte versuchen Sie es noch einmal.');
}

/** The instant at which the clocks of the city show a time such as 2030-01-08T07:30. */
function inCity(local) {
  const options = { hourCycle: 'h23', year: 'numeric', month: 'numeric', day: 'numeric', hour: 'numeric', minute: 'numeric' };
  if (first.time_zone) options.timeZone = first.time_zone;
  const offset = (ms) => {
    const parts = {};
    new Intl.DateTimeFormat('en', options).formatToParts(ms).forEach((part) => (parts[part.type] = Number(part.value)));
    return Date.UTC(parts.year, parts.month - 1, parts.day, parts.hour, parts.minute) - ms;
  };
  const asUtc = Date.parse(local + 'Z');
  // The first guess can lie on the other side of a change of the clocks.
  return new Date(asUtc - offset(asUtc - offset(asUtc))).toISOString();
}

function input(form, label, properties) {
  return Object.assign(add(add(form, 'label', '', label), 'input'), { autocomplete: 'off' }, properties);
}

function choice(form, label, options) {
  const select = add(add(form, 'label', '', label), 'select');
  options.forEach((option) => (add(select, 'option', '', option[1]).value = option[0]));
  return select;
}

/** A field for an address. It is valid when one of the found places has been chosen. */
function address(form, label, onChange) {
  const field = input(form, label, { required: true, maxLength: 200 });
  const found = add(form, 'div', 'found');
  const self = { place: null };
  let timer = 0;
  self.choose = (place) => {
    self.place = place;
    field.value = place ? place.name : '';
    field.setCustomValidity('');
    found.textContent = '';
    onChange();
  };
  const show = (places) => {
    found.textContent = '';
    if (!places.length) add(found, 'p', 'soft', say('No results.', 'Es wurde nichts gefunden.'));
    places.forEach((place) => {
      const name = place.unknown_number ? place.name + ' ' + place.unknown_number : place.name;
      const button = add(found, 'button', '', name);
      button.type = 'button';
      const similar = place.unknown_words && say('partial match; not found: ', 'nur ähnlich; nicht gefunden: ') + place.unknown_words;
      const doubt = place.unknown_number ? say('this number is not on the map', 'diese Nummer fehlt auf der Karte') : similar;
      add(button, 'span', 'soft', [place.area, doubt].filter(Boolean).map((text) => ' · ' + text).join(''));
      button.onclick = () => {
        self.choose({ name, lat: place.lat, lon: place.lon });
        field.focus();
      };
    });
  };
  field.oninput = () => {
    self.place = null;
    field.setCustomValidity(say('Choose an address from the list.', 'Wählen Sie eine Adresse aus der Liste.'));
    clearTimeout(timer);
    const query = field.value;
    const isCurrent = () => field.value === query && !self.place;
    const search = () =>
      load(api + '/places', { query }, newKey()).then(
        (answer) => isCurrent() && show(answer.places),
        (error) => isCurrent() && (found.textContent = explain(error)),
      );
    if (query.trim().length < 2) found.textContent = '';
    else timer = setTimeout(search, 200);
  };
  self.isEmpty = () => !field.value;
  return self;
}

function orderForm() {
  const customer = first.customer;
  const optional = say(' (optional)', ' (freiwillig)');
  const form = add(main, 'form');
  // The price that is shown, and the key of its order. A repeated order has the same key, so it books nothing twice.
  let priced = null;
  let edits = 0;
  const forgetPrice = () => {
    priced = null;
    edits += 1;
    submit.textContent = say('Get the price', 'Preis abfragen');
  };
  add(form, 'h2', '', say('Order a ride', 'Fahrt bestellen'));
  const name = input(form, say('Passenger', 'Fahrgast'), { required: true, maxLength: 100 });
  const phone = input(form, say('Mobile number of the passenger', 'Handynummer des Fahrgasts') + optional, { type: 'tel', maxLength: 30 });
  const pickup = address(form, say('From', 'Von'), forgetPrice);
  const dropoff = address(form, say('To', 'Nach'), forgetPrice);
  const time = input(form, say('Pickup time (empty: now)', 'Abholzeit (leer: sofort)'), { type: 'datetime-local' });
  const product = choice(form, say('Vehicle', 'Fahrzeug'), first.products.map((one) => [one.id, one.name]));
  product.parentNode.hidden = first.products.length < 2;
  const centres = customer.cost_centres.map((centre) => [centre.code, [centre.code, centre.name].filter(Boolean).join(' · ')]);
  const centre = choice(form, say('Cost centre', 'Kostenstelle'), (centres.length === 1 ? [] : [['', '']]).concat(centres));
  centre.parentNode.hidden = !centres.length;
  centre.required = centres.length > 0;
  const fields = customer.fields.map((field) => input(form, field.label + (field.is_required ? '' : optional), { required: field.is_required, maxLength: 100, placeholder: field.example || '' }));
  const note = input(form, say('Note for the driver', 'Hinweis für den Fahrer') + optional, { maxLength: 200 });
  const outcome = add(form, 'p');
  outcome.setAttribute('role', 'status');
  const submit = add(form, 'button', 'order');
  const report = (mood, text) => Object.assign(outcome, { className: mood, textContent: text });
  const point = (field) => ({ lat: field.place.lat, lon: field.place.lon });
  const readTrips = tripList(explain, (trips) => {
    // Most rides of a desk begin at its own door.
    const last = trips.filter((trip) => placeName(trip.pickup_place)).sort((a, b) => (a.created_at < b.created_at ? 1 : -1))[0];
    if (last && pickup.isEmpty()) pickup.choose({ name: placeName(last.pickup_place), lat: last.pickup.lat, lon: last.pickup.lon });
  });

  const getPrice = () => {
    const before = edits;
    const ride = { city: customer.city, product: product.value || null, pickup: point(pickup), dropoff: point(dropoff), pickup_at: time.value ? inCity(time.value) : null };
    return load(api + '/quotes', ride, newKey()).then((quote) => {
      if (edits !== before) return;
      priced = { token: quote.token, key: newKey() };
      submit.textContent = say('Order for ', 'Bestellen für ') + (quote.is_estimate ? say('about ', 'etwa ') : '') + money(quote.price);
    });
  };
  const order = () => {
    const body = {
      quote_token: priced.token,
      passenger: { name: name.value, phone: phone.value },
      pickup_place: { name: pickup.place.name },
      dropoff_place: { name: dropoff.place.name },
      cost_centre: centre.value,
      fields: customer.fields.map((field, at) => ({ label: field.label, value: fields[at].value })).filter((field) => field.value.trim()),
      note: note.value,
    };
    return load(api + '/trips', body, priced.key).then((trip) => {
      [name, phone, time, note].concat(fields).forEach((field) => (field.value = ''));
      dropoff.choose(null);
      report('done', say('The ride is ordered: ', 'Die Fahrt ist bestellt: ') + trip.passenger.name);
      name.focus();
    });
  };
  form.oninput = forgetPrice;
  form.onsubmit = (event) => {
    event.preventDefault();
    report('', '');
    submit.disabled = true;
    (priced ? order() : getPrice())
      .catch((error) => {
        if (isRefusal(error)) forgetPrice();
        report('problem', explain(error));
      })
      .then(() => {
        submit.disabled = false;
        if (document.activeElement === document.body) submit.focus();
        readTrips();
      });
  };
  forgetPrice();
}

const heading = add(main, 'header');
if (first) {
  add(heading, 'h1', '', first.customer.name);
  add(heading, 'p', 'soft', first.title + ' · ' + say('Rides on account: the passenger pays nothing.', 'Fahrten auf Rechnung: Der Fahrgast zahlt nichts.'));
  orderForm();
} else if (main.dataset.status === '404') {
  add(heading, 'h1', '', say('This link does not work', 'Dieser Link gilt nicht'));
  add(heading, 'p', 'soft', say('It has ended, or the account is blocked. Please call the office.', 'Er wurde beendet, oder das Kundenkonto ist gesperrt. Bitte rufen Sie die Zentrale an.'));
} else {
  add(heading, 'h1', '', say('No connection', 'Keine Verbindung'));
  add(heading, 'p', 'soft', say('The page tries again in a moment. If it is urgent, please call the office.', 'Die Seite versucht es gleich noch einmal. Wenn es eilt, rufen Sie bitte die Zentrale an.'));
  setTimeout(() => location.reload(), 10000);
}
