// Opens the pages in a stand-in for a browser, which has only what their scripts need. The test in `link_page.rs` starts this with the pages.
import assert from 'node:assert/strict';
import { runInNewContext } from 'node:vm';

const [offerPage, followPage] = process.argv.slice(2);

class Element {
  children = [];
  style = {};
  text = '';
  value = '';
  dataset = { digits: '' };
  clientWidth = 400;
  clientHeight = 300;
  constructor(tag) {
    this.tag = tag;
  }
  get textContent() {
    return [this.text, ...this.children.map((child) => child.textContent)].join(' ');
  }
  set textContent(text) {
    this.children = [];
    this.text = text;
  }
  get firstChild() {
    return this.children[0];
  }
  get nextSibling() {
    return this.parent.children[this.parent.children.indexOf(this) + 1];
  }
  appendChild(child) {
    return this.insertBefore(child, undefined);
  }
  insertBefore(child, next) {
    child.parent?.removeChild(child);
    child.parent = this;
    this.children.splice(next ? this.children.indexOf(next) : this.children.length, 0, child);
  }
  removeChild(child) {
    this.children = this.children.filter((other) => other !== child);
  }
  setAttribute() {}
  find(fits) {
    return fits(this) ? this : this.children.map((child) => child.find(fits)).find(Boolean);
  }
}

/** Opens a page with this trip. Each call of the gateway takes the next of `answers`: a trip, a status, or a promise of one. */
function open(page, trip, answers) {
  const body = new Element('body');
  const elements = ['map', 'main', 'data'].map((id) => Object.assign(new Element('div'), { id }));
  elements.forEach((element) => body.appendChild(element));
  elements[2].text = JSON.stringify(trip);
  let timers = [];
  let focused;
  const everySecond = [];
  let now = Date.now();
  const document = {
    body,
    documentElement: { lang: 'en' },
    getElementById: (id) => body.find((element) => element.id === id),
    createElement: (tag) => new Element(tag),
    createElementNS: (_, tag) => new Element(tag),
    querySelector: () => body.find((element) => element === focused),
    addEventListener() {},
  };
  const sent = [];
  const fetch = async (path, request) => {
    assert.match(path, /^\/cells\/west\/v1\//);
    if (request?.body) sent.push(JSON.parse(request.body));
    const answer = await answers.shift();
    return { ok: typeof answer === 'object', status: answer, json: async () => answer };
  };
  runInNewContext(page.match(/<script>(.*)<\/script>/s)[1], {
    document,
    fetch,
    window: { addEventListener() {} },
    location: { pathname: '/cells/west/o/key' },
    navigator: { userAgent: '' },
    crypto,
    Date: class extends Date {
      static now = () => now;
    },
    setInterval: (run) => everySecond.push(run),
    setTimeout: (run) => timers.push(run),
    clearTimeout: (timer) => delete timers[timer - 1],
  });
  const settle = () => new Promise(setImmediate);
  return {
    settle,
    sent,
    /** Lets the time pass until the next call. */
    async pass() {
      const due = timers;
      timers = [];
      due.forEach((run) => run());
      await settle();
    },
    /** Lets these seconds pass without a new call, and returns what the page says about its age. */
    async ageAfter(seconds) {
      now += seconds * 1000;
      everySecond.forEach((run) => run());
      await settle();
      return body.find((element) => element.className === 'stale').text;
    },
    focus: (tag) => (focused = body.find((element) => element.tag === tag)),
    press: (text) => body.find((element) => element.tag === 'button' && element.text === text).onclick(),
    shows: (text) => assert.ok(elements[1].textContent.includes(text), `${text}: ${elements[1].textContent}`),
  };
}

const at = { lat: 37.77, lon: -122.41 };
const trip = (state) => ({ state, pickup: at, dropoff: at, needs: [] });

const tests = {
  async 'a driver learns that the ride was cancelled while they enter the code'() {
    const page = open(offerPage, trip('ARRIVED'), [trip('ARRIVED'), trip('CANCELLED')]);
    const code = page.focus('input');
    await page.pass();
    assert.equal(page.focus('input'), code, 'what the driver enters stays');
    await page.pass();
    page.shows('The ride was cancelled');
  },

  async 'an answer that a step has overtaken is not shown'() {
    let late;
    const before = new Promise((done) => (late = done));
    const page = open(offerPage, trip('ARRIVED'), [before, trip('IN_PROGRESS')]);
    await page.pass();
    page.focus('input').value = '4711';
    page.press('Start the ride');
    await page.settle();
    page.shows('Drive to the destination');
    late(trip('ARRIVED'));
    await page.settle();
    page.shows('Drive to the destination');
  },

  async 'a driver starts without a code, passes a stop, and confirms the card with a toll'() {
    const sum = { amount_minor: 1250, currency: 'EUR' };
    const stops = [{ ...at, wait_s: 300, place: { name: 'Pharmacy' } }];
    const order = { needs_code: false, pay: sum, terminal: sum, stops, dropoff_address: 'Clinic', cost_kinds: [{ id: 'toll', name: 'Toll' }] };
    const [arrived, riding, ended] = ['ARRIVED', 'IN_PROGRESS', 'COMPLETED'].map((state) => ({ ...trip(state), ...order }));
    const page = open(offerPage, arrived, [riding, ended]);
    page.press('Start the ride');
    await page.settle();
    page.shows('Pharmacy');
    page.press('Continue the ride');
    page.shows('Clinic');
    page.focus('input').value = '8,75';
    page.press('Paid by card in the car');
    await page.settle();
    const costs = [{ kind: 'toll', amount: { amount_minor: 875, currency: 'EUR' } }];
    assert.deepEqual(page.sent, [{ step: 'START' }, { step: 'COMPLETE', costs, paid_with: 'TERMINAL' }]);
  },

  async 'a friend sees the stops, an open destination and another car'() {
    const driver = { first_name: 'Ana', vehicle: { plate: 'KR 1', colour: 'white', make: 'Toyota', model: 'Prius' } };
    const coming = { ...trip('EN_ROUTE'), driver, pickup_address: 'Hotel', dropoff_address: 'Clinic' };
    open(followPage, { ...coming, stops: [{ address: 'Pharmacy' }] }, []).shows('Hotel → Pharmacy → Clinic');
    open(followPage, { ...coming, dropoff: null }, []).shows('Hotel → destination open');
    open(followPage, { ...coming, car_changed: true }, []).shows('Your car has changed: white Toyota Prius');
  },

  async 'a page that was opened during an outage shows the trip afterwards'() {
    for (const [html, state, text] of [
      [offerPage, 'OFFERED', 'New ride'],
      [followPage, 'REQUESTED', 'We are looking for a driver'],
    ]) {
      const page = open(html, null, [503, trip(state)]);
      await page.settle();
      page.shows('No connection');
      await page.pass();
      page.shows(text);
    }
  },

  async 'a link that has ended says so'() {
    for (const [html, text] of [
      [offerPage, 'You do not have this ride'],
      [followPage, 'This link has expired'],
    ]) {
      const page = open(html, null, [404]);
      await page.settle();
      page.shows(text);
    }
  },
};

for (const [name, test] of Object.entries(tests)) {
  await test().catch((error) => {
    console.error(`${name}: ${error.stack}`);
    process.exitCode = 1;
  });
}

// A request that hangs ends, and the page says how old it is until the gateway answers again.
for (const html of [offerPage, followPage]) {
  const page = open(html, trip('EN_ROUTE'), [new Promise(() => {}), trip('EN_ROUTE')]);
  await page.pass();
  assert.equal(await page.ageAfter(11), '');
  assert.equal(await page.ageAfter(1), 'No data for 12 s');
  assert.equal(await page.ageAfter(3), 'No data for 15 s');
  await page.pass();
  assert.equal(await page.ageAfter(1), '');
}
