const lang = document.documentElement.lang;
const say = (english, german) => (lang === 'de' ? german : english);
const main = document.getElementById('main');
const first = JSON.parse(document.getElementById('data').textContent);
const key = location.pathname.split('/').pop();
/** The prefix of the page's cell, such as `/cells/west`, or nothing. */
const cellPrefix = location.pathname.split('/').slice(0, -2).join('/');

/** An element with this class and text. */
function add(parent, tag, name, text) {
  const element = document.createElement(tag);
  if (name) element.className = name;
  if (text) element.textContent = text;
  parent.appendChild(element);
  return element;
}

function clockTime(at, zone) {
  const options = { weekday: 'short', hour: '2-digit', minute: '2-digit' };
  if (zone) options.timeZone = zone;
  return new Intl.DateTimeFormat(lang, options).format(new Date(at));
}

/** How many minor units a currency has in one of its units. Browsers disagree about some, so the page names those without cents. */
function unit(currency) {
  const at = main.dataset.digits.indexOf(currency);
  return Math.pow(10, at < 0 ? 2 : main.dataset.digits.charAt(at + 3));
}

function money(amount) {
  const format = new Intl.NumberFormat(lang, { style: 'currency', currency: amount.currency });
  return format.format(amount.amount_minor / unit(amount.currency));
}

const minutes = (seconds) => Math.max(1, Math.round(seconds / 60)) + ' min';

const SILENCE_MS = 12000;
const stale = add(document.body, 'header', 'stale');
let heardAt = Date.now();
let hasFailed = false;
let unanswered = [];

// A request can hang for minutes, so this ends it. Then it says how old the page is.
setInterval(() => {
  const now = Date.now();
  unanswered.filter((call) => now - call.since >= SILENCE_MS).forEach((call) => call.fail(new Error()));
  const isOld = now - heardAt >= SILENCE_MS && (hasFailed || unanswered.some((call) => now - call.since >= 2000));
  const s = Math.floor((now - heardAt) / 1000);
  const age = s < 120 ? s + ' s' : minutes(s);
  stale.textContent = isOld ? say('No data for ' + age, 'Seit ' + age + ' keine Daten') : '';
  document.documentElement.className = isOld ? 'old' : '';
}, 1000);

/** Reads JSON from the gateway. The error has the status and the reason. */
function load(path, body, id) {
  return new Promise((done, fail) => {
    const end = (isHeard) => {
      unanswered = unanswered.filter((other) => other !== call);
      hasFailed = !isHeard;
      if (isHeard) heardAt = Date.now();
    };
    const call = { since: Date.now() };
    call.fail = (error) => {
      if (unanswered.indexOf(call) >= 0) end(error.status < 500);
      fail(error);
    };
    unanswered.push(call);
    request(path, body, id).then((data) => {
      if (unanswered.indexOf(call) >= 0) end(true);
      done(data);
    }, call.fail);
  });
}

function request(path, body, id) {
  const options = { headers: { accept: 'application/json' }, cache: 'no-store' };
  if (body) {
    options.method = 'POST';
    options.headers['content-type'] = 'application/json';
    options.headers['idempotency-key'] = id;
    options.body = JSON.stringify(body);
  }
  return fetch(cellPrefix + path, options).then((answer) =>
    answer.json().then((data) => {
      if (answer.ok) return data;
      const error = new Error(data.detail);
      error.status = answer.status;
      error.reason = data.reason;
      throw error;
    }),
  );
}

/** Calls `next` again and again while the page is visible. It returns the seconds until the next time, or 0 to stop. */
function repeat(next) {
  let timer = 0;
  let stopped = false;
  const run = () => {
    clearTimeout(timer);
    if (document.hidden || stopped) return;
    next().then((seconds) => {
      stopped = !seconds;
      clearTimeout(timer);
      if (seconds) timer = setTimeout(run, seconds * 1000);
    });
  };
  document.addEventListener('visibilitychange', run);
  window.addEventListener('online', run);
  return run;
}
