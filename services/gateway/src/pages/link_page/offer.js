let trip = first;
/** A page without the trip asks for it: the link has ended, or the trip could not be read when the page was opened. */
let isKnown = !!first;
let until = 0;
let busy = false;
let problem = '';
let offline = false;
/** The number of stops that the driver has left behind. */
let stopsDone = 0;
/** What the driver has typed, by the label of its field. It stays when the page is drawn again. */
const typed = {};
/** A step that was not answered is repeated with the same id, so it has its effect once. */
let sent = { step: '', id: '' };

function newId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  bytes[6] = (bytes[6] & 15) | 64;
  bytes[8] = (bytes[8] & 63) | 128;
  const text = Array.prototype.map.call(bytes, (byte) => (byte + 256).toString(16).slice(1)).join('');
  return text.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

const problems = {
  DRIVER_BUSY: ['You already have a trip.', 'Sie haben schon einen Auftrag.'],
  TOO_FAR_FROM_PICKUP: ['You are too far from the pickup. Drive closer.', 'Sie sind zu weit vom Abholort entfernt. Fahren Sie näher heran.'],
  WRONG_START_CODE: ['This code is wrong. Ask the rider again.', 'Dieser Code ist falsch. Fragen Sie den Fahrgast noch einmal.'],
  START_CODE_LOCKED: ['There were too many wrong codes. Please call the office.', 'Es gab zu viele falsche Codes. Bitte rufen Sie die Zentrale an.'],
  EXTRA_TOO_HIGH: ['These costs are too high. Check them, or call the office.', 'Diese Auslagen sind zu hoch. Prüfen Sie sie, oder rufen Sie die Zentrale an.'],
  CASH_NOT_TAKEN: ['Cash is not accepted here.', 'Barzahlung ist hier nicht möglich.'],
  METERED_AMOUNT_TOO_HIGH: ['This amount is too high. Please call the office.', 'Dieser Betrag ist zu hoch. Bitte rufen Sie die Zentrale an.'],
};

function explain(error) {
  const known = problems[error.reason];
  if (known) return say(known[0], known[1]);
  if (error.status === 404 || error.status === 409) return say('The ride has changed.', 'Die Fahrt hat sich geändert.');
  if (error.status === 400) return error.message;
  return say('No connection. Please try again.', 'Keine Verbindung. Bitte versuchen Sie es noch einmal.');
}

function take(data) {
  trip = data;
  until = data && data.answer_within_s ? Date.now() + data.answer_within_s * 1000 : 0;
}

function act(step, more) {
  if (busy) return;
  busy = true;
  problem = '';
  if (sent.step !== step) sent = { step: step, id: newId() };
  const body = Object.assign({ step: step }, more);
  draw();
  load('/v1/offer-links/' + key, body, sent.id).then(
    (data) => {
      sent.step = '';
      take(data);
    },
    (error) => {
      // An answer is final, so the next try is a new request.
      if (error.status) sent.step = '';
      problem = explain(error);
      if (error.status === 404) take(null);
    },
  ).then(() => {
    busy = false;
    draw();
  });
}

/** Takes a step with the phone's position, or without it if there is none. */
function actHere(step, more) {
  const without = () => act(step, more);
  if (!navigator.geolocation) return without();
  busy = true;
  draw();
  const done = (next) => {
    busy = false;
    next();
  };
  navigator.geolocation.getCurrentPosition(
    (at) => done(() => act(step, Object.assign({ position: { lat: at.coords.latitude, lon: at.coords.longitude }, accuracy_m: at.coords.accuracy }, more))),
    () => done(without),
    { enableHighAccuracy: true, timeout: 8000, maximumAge: 5000 },
  );
}

function button(text, name, action, parent) {
  const element = add(parent || main, 'button', name, text);
  element.type = 'button';
  element.disabled = busy;
  element.onclick = action;
  return element;
}

function field(parent, label, mode, length) {
  const input = document.createElement('input');
  const element = add(parent, 'label', '', label);
  input.inputMode = mode;
  input.maxLength = length;
  input.autocomplete = 'off';
  input.value = typed[label] || '';
  input.oninput = () => (typed[label] = input.value);
  element.appendChild(input);
  return input;
}

/** Opens the phone's own map app. */
function navigate(to) {
  const at = to.lat.toFixed(6) + ',' + to.lon.toFixed(6);
  const isApple = /iPhone|iPad|Macintosh/.test(navigator.userAgent);
  const link = add(main, 'a', 'button', say('Navigate', 'Navigation'));
  link.href = isApple ? 'maps://?daddr=' + at + '&dirflg=d' : 'geo:' + at + '?q=' + at;
}

/** What the rider needs, such as a child seat. */
function needs() {
  const name = (need) => need.names[lang] || need.names.en || need.id;
  if (trip.needs.length) add(main, 'p', 'needs', trip.needs.map(name).join(' · '));
}

/** Where the rider waits, in large letters, and what the driver has to know. */
function places() {
  const see = say('See the map', 'Siehe Karte');
  add(main, 'p', 'place', trip.pickup_address || see);
  placeNote(trip.pickup_place);
  if (trip.passenger_name) add(main, 'p', '', say('Passenger: ', 'Fahrgast: ') + trip.passenger_name);
  (trip.stops || []).forEach((stop) => add(main, 'p', 'soft', say('Stop: ', 'Halt: ') + stopName(stop)));
  add(main, 'p', 'soft', say('To: ', 'Nach: ') + (trip.dropoff ? trip.dropoff_address || see : noDestination()));
  const counts = [trip.passengers > 1 && trip.passengers + say(' passengers', ' Fahrgäste'), trip.luggage && say('Luggage: ', 'Gepäck: ') + trip.luggage].filter(Boolean);
  if (counts.length) add(main, 'p', 'needs', counts.join(' · '));
  if (trip.pickup_at) add(main, 'p', '', say('Pickup: ', 'Abholung: ') + clockTime(trip.pickup_at, trip.time_zone));
  needs();
  if (trip.note) add(main, 'p', 'note', trip.note);
}

function noDestination() {
  return say('Ask the passenger for the destination', 'Der Fahrgast nennt das Ziel');
}

function placeNote(place) {
  if (place && place.note) add(main, 'p', 'note', place.note);
}

function stopName(stop) {
  const place = stop.place || {};
  const name = [place.name, place.address !== place.name && place.address, place.entrance].filter(Boolean).join(', ') || say('See the map', 'Siehe Karte');
  return name + (stop.wait_s ? ' (' + minutes(stop.wait_s) + say(' wait)', ' Wartezeit)') : '');
}

function paidInCar() {
  if (trip.cash) return say('The rider pays in cash', 'Barzahlung');
  return trip.terminal && say('The rider pays by card in the car', 'Kartenzahlung im Auto');
}

function cash() {
  if (trip.is_on_account) add(main, 'p', '', say('On account: collect nothing', 'Auf Rechnung: nichts kassieren'));
  const isFixed = !trip.meter && !trip.is_by_way;
  if (paidInCar()) add(main, 'p', '', paidInCar() + (isFixed ? ': ' + money(trip.cash || trip.terminal) : ''));
}

/** The amount in a field, in cents; 0 if it is none. */
function cents(input, currency) {
  const written = /^([0-9]+)(?:[.,]([0-9]*))?$/.exec(input.value.trim()) || ['', '0', ''];
  const decimals = written[2] || '';
  // `3.500` can mean thousands. So there are no more decimals than the currency has.
  return Math.pow(10, decimals.length) > unit(currency) ? 0 : Math.round(Number(written[1] + '.' + decimals) * unit(currency));
}

/** The next stop, or else the destination. */
function target() {
  const stop = (trip.stops || [])[stopsDone];
  const open = trip.dropoff ? '' : noDestination();
  add(main, 'h1', '', stop ? say('Drive to the stop', 'Zum Zwischenhalt') : say('Drive to the destination', 'Zum Ziel'));
  add(main, 'p', 'place', stop ? stopName(stop) : open || trip.dropoff_address || '');
  placeNote(stop ? stop.place : trip.dropoff_place);
  if (trip.note) add(main, 'p', 'note', trip.note);
  cash();
  if (trip.driven_price) add(main, 'p', '', say('Fare so far: ', 'Preis bisher: ') + money(trip.driven_price));
  if (stop || trip.dropoff) navigate(stop || trip.dropoff);
  if (!stop) return;
  button(say('Continue the ride', 'Weiterfahren'), 'quiet', () => {
    stopsDone++;
    draw();
  });
}

function completeRide() {
  const currency = trip.pay && trip.pay.currency;
  const amount = trip.meter && field(main, say('Meter amount', 'Betrag auf dem Taxameter'), 'decimal', 10);
  const kinds = trip.cost_kinds || [];
  const more = kinds.length && add(main, 'details');
  if (more) add(more, 'summary', '', say('Tolls and extras', 'Maut und Auslagen'));
  const costs = kinds.map((kind) => ({ kind: kind.id, input: field(more, kind.name, 'decimal', 10) }));
  const entered = () => costs.filter((cost) => cost.input.value.trim());
  if (entered().length) more.open = true;
  const sum = (input) => ({ amount_minor: cents(input, currency), currency: currency });
  const complete = (paidWith) => {
    const wrong = [amount].concat(entered().map((cost) => cost.input)).filter((input) => input && !cents(input, currency))[0];
    if (wrong) return wrong.focus();
    const body = {};
    if (amount) body.metered = sum(amount);
    if (entered().length) body.costs = entered().map((cost) => ({ kind: cost.kind, amount: sum(cost.input) }));
    if (paidWith) body.paid_with = paidWith;
    // The price of the driven way needs its end.
    return (trip.is_by_way ? actHere : act)('COMPLETE', body);
  };
  if (!trip.terminal) return button(say('Complete the ride', 'Fahrt beenden'), 'step', () => complete());
  button(say('Paid by card in the car', 'Mit Karte im Auto bezahlt'), 'step', () => complete('TERMINAL'));
  return button(say('Paid in cash', 'Bar bezahlt'), 'quiet', () => complete('CASH'));
}

const pages = {
  OFFERED: () => {
    add(main, 'h1', '', say('New ride', 'Neue Fahrt'));
    if (trip.pay) add(main, 'p', 'pay', (trip.dropoff ? '' : say('from ', 'ab ')) + money(trip.pay));
    if (trip.pickup_eta_s) add(main, 'p', 'soft', minutes(trip.pickup_eta_s) + say(' to the pickup', ' bis zum Abholort'));
    places();
    cash();
    const bar = add(main, 'div', 'bar');
    add(bar, 'div').id = 'left';
    button(say('Accept', 'Annehmen'), 'step', () => act('ACCEPT')).id = 'accept';
    button(say('Decline', 'Ablehnen'), 'quiet', () => act('DECLINE'));
  },
  EN_ROUTE: () => {
    add(main, 'h1', '', say('Drive to the pickup', 'Zum Abholort'));
    places();
    navigate(trip.pickup);
    button(say('I have arrived', 'Ich bin da'), 'step', () => actHere('ARRIVE'));
    giveBack();
    if (trip.needs_code === false) return;
    // With the code, the ride starts also if the phone does not know where it is.
    const early = add(main, 'details');
    add(early, 'summary', '', say('The rider is already in the car', 'Der Fahrgast sitzt schon im Auto'));
    startRide(early, 'quiet');
  },
  ARRIVED: () => {
    add(main, 'h1', '', say('Wait for the rider', 'Auf den Fahrgast warten'));
    places();
    startRide(main, 'step');
    const left = trip.no_show_in_s || 0;
    const text = say('No-show', 'Fahrgast kommt nicht') + (left ? ' (' + minutes(left) + ')' : '');
    const question = say('Report a no-show? The rider pays a fee, and the ride ends.', 'Ist der Fahrgast nicht gekommen? Er zahlt eine Gebühr, und die Fahrt endet.');
    const missing = button(text, 'quiet', () => confirm(question) && act('NO_SHOW'));
    missing.disabled = busy || left > 0;
    giveBack();
  },
  IN_PROGRESS: () => {
    target();
    completeRide();
  },
  COMPLETED: () => {
    add(main, 'h1', '', say('The ride has ended', 'Die Fahrt ist beendet'));
    if (paidInCar()) add(main, 'p', 'place', paidInCar() + ': ' + money(trip.cash || trip.terminal));
    if (trip.pay) add(main, 'p', '', say('You earn ', 'Sie verdienen ') + money(trip.pay));
  },
  CANCELLED: () => {
    add(main, 'h1', '', say('The ride was cancelled', 'Die Fahrt wurde storniert'));
    if (trip.pay && trip.pay.amount_minor) add(main, 'p', '', say('You earn ', 'Sie verdienen ') + money(trip.pay));
  },
};

function startRide(parent, name) {
  const code = trip.needs_code !== false && field(parent, say("The rider's code", 'Code des Fahrgasts'), 'numeric', 4);
  const start = () => {
    if (!code) return act('START');
    if (!/^[0-9]{4}$/.test(code.value)) return code.focus();
    return act('START', { code: code.value });
  };
  button(say('Start the ride', 'Fahrt beginnen'), name, start, parent);
}

function giveBack() {
  button(say('Release job', 'Fahrt zurückgeben'), 'quiet', () => {
    if (confirm(say('Another driver will get the ride.', 'Ein anderer Fahrer bekommt die Fahrt.'))) act('RELEASE');
  });
}

/** What is wrong stands below the heading, so that it is visible on a small phone. */
function warn() {
  const lost = say('No connection. The page continues as soon as it is back.', 'Keine Verbindung. Die Seite macht weiter, sobald sie wieder da ist.');
  const text = problem || (offline && lost);
  if (!text) return;
  const line = add(main, 'p', 'problem', text);
  line.setAttribute('role', 'alert');
  main.insertBefore(line, main.firstChild.nextSibling);
}

function draw() {
  main.textContent = '';
  const page = trip && pages[trip.state];
  if (page) page();
  else if (!isKnown) add(main, 'h1', '', say('One moment …', 'Einen Moment …'));
  else {
    add(main, 'h1', '', say('You do not have this ride', 'Sie haben diese Fahrt nicht'));
    add(main, 'p', 'soft', say('No action is needed. The next request arrives as a new message.', 'Sie müssen nichts tun. Der nächste Auftrag kommt als neue Nachricht.'));
  }
  warn();
  const drives = trip && ['OFFERED', 'EN_ROUTE', 'ARRIVED', 'IN_PROGRESS'].indexOf(trip.state) >= 0;
  map(drives ? { pickup: trip.state === 'IN_PROGRESS' ? null : trip.pickup, dropoff: trip.dropoff } : {}, drives && trip.route);
  tick();
}

/** The time that is left for the answer. */
function tick() {
  const left = document.getElementById('left');
  if (!left || !until) return;
  const seconds = Math.max(0, (until - Date.now()) / 1000);
  left.style.width = Math.min(100, seconds) + '%';
  const accept = document.getElementById('accept');
  accept.textContent = say('Accept', 'Annehmen') + ' (' + Math.ceil(seconds) + ')';
  accept.disabled = busy || !seconds;
}

/** Whether the destination or the price has changed. */
function hasNews(data) {
  const shown = (of) => JSON.stringify([of.dropoff, of.cash, of.terminal, of.driven_price]);
  return shown(data) !== shown(trip);
}

take(first);
draw();
setInterval(tick, 1000);
const run = repeat(() => {
  const before = trip && trip.state;
  if (busy) return Promise.resolve(3);
  return load('/v1/offer-links/' + key).then(
    (data) => {
      // The driver has taken a step in the meantime, and its answer is newer.
      if (busy || before !== (trip && trip.state)) return 3;
      const isTyping = document.querySelector('input:focus');
      // The page is not drawn again while the driver enters something, unless the trip has changed.
      if (data.state !== before || ((data.state === 'ARRIVED' || offline || hasNews(data)) && !isTyping)) {
        if (data.state !== before) problem = '';
        isKnown = true;
        offline = false;
        take(data);
        draw();
      }
      return ['COMPLETED', 'CANCELLED'].indexOf(data.state) >= 0 ? 0 : 6;
    },
    (error) => {
      if (busy) return 8;
      if (error.status !== 404) {
        if (!offline && !document.querySelector('input:focus')) {
          offline = true;
          draw();
        }
        return 8;
      }
      isKnown = true;
      take(null);
      draw();
      return 0;
    },
  );
});
if (first) setTimeout(run, 6000);
else run();
