// When a page says that its data is old, and when it connects again.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const events = new EventTarget();
for (const target of [globalThis, document]) {
  target.addEventListener = events.addEventListener.bind(events);
  target.removeEventListener = events.removeEventListener.bind(events);
}
const sockets = [];
globalThis.WebSocket = class extends EventTarget {
  static OPEN = 1;
  readyState = 0;
  constructor() {
    super();
    sockets.push(this);
  }
  open() {
    this.readyState = 1;
    this.dispatchEvent(new Event('open'));
  }
  say(type) {
    this.dispatchEvent(Object.assign(new Event('message'), { data: JSON.stringify({ type }) }));
  }
  // As in a tunnel, the gateway does not answer, so there is no event.
  close() {
    this.readyState = 2;
  }
};

const { Connection, staleSince, whenBack, oldParts, PartAge } = await load('tests/unit/connection-parts.ts');

/** A connection whose last message came at the time 0. */
function connected(t) {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'], now: 0 });
  navigator.onLine = true;
  sockets.length = 0;
  const received = [];
  const connection = new Connection('/v1/rider/ws', (message) => received.push(message.type));
  t.after(connection.start());
  sockets[0].open();
  sockets[0].say('heartbeat');
  const pass = (seconds) => {
    for (let step = 0; step < seconds * 2; step++) t.mock.timers.tick(500);
  };
  return { connection, received, pass };
}

test('heartbeats keep a quiet page fresh, and are no messages', (t) => {
  const { received, pass } = connected(t);
  for (const type of ['heartbeat', 'trip', 'heartbeat', 'heartbeat']) {
    pass(5);
    sockets[0].say(type);
  }
  assert.deepEqual([staleSince.value, sockets.length, received], [undefined, 1, ['trip']]);
});

test('after 12 s of silence the data is old, until a new connection brings something', (t) => {
  const { connection, pass } = connected(t);
  let backs = 0;
  t.after(whenBack(() => backs++));
  pass(11.5);
  assert.equal(staleSince.value, undefined);
  pass(0.5);
  assert.equal(staleSince.value, 0);
  pass(0.5);
  assert.deepEqual([connection.state.value, sockets[0].readyState, sockets.length], ['lost', 2, 2]);
  pass(13);
  assert.equal(sockets.length, 3, 'a handshake that hangs is given up');
  sockets[2].open();
  assert.deepEqual([connection.state.value, staleSince.value, connection.send({})], ['lost', 0, false]);
  sockets[2].say('heartbeat');
  assert.deepEqual([connection.state.value, staleSince.value, backs], ['open', undefined, 1]);
});

test('without a network the data is old at once', (t) => {
  connected(t);
  navigator.onLine = false;
  events.dispatchEvent(new Event('offline'));
  assert.equal(staleSince.value, 0);
  navigator.onLine = true;
  events.dispatchEvent(new Event('online'));
  assert.equal(sockets.length, 2);
});

test('a phone that wakes up says at once that its data is old, and connects again', (t) => {
  const { connection } = connected(t);
  t.mock.timers.setTime(60_000);
  events.dispatchEvent(new Event('visibilitychange'));
  assert.deepEqual([staleSince.value, connection.state.value, sockets.length], [0, 'lost', 2]);
});

test('a part is old when its requests have had no answer for 12 s', (t) => {
  const { pass } = connected(t);
  const age = new PartAge();
  age.answered();
  pass(30);
  for (let tries = 0; tries < 3; tries++) {
    assert.equal(oldParts.value.size, 0);
    age.asked();
    pass(5);
  }
  assert.equal(oldParts.value.get(age), 0);
  age.answered();
  assert.equal(oldParts.value.size, 0);
});
