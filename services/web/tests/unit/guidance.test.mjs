// Where a car is on its route, when it has left it, and what the app says. Points are metres east and north.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

/** @typedef {[number, number]} Point */

const { advance, announce, begin, chooseLanguage, legsLeft, measureRoute, roundDistance, sentence, setCountry, steer, tilesAlong } = await load('tests/unit/guidance-parts.ts');

/** @param {Point} point */
const place = ([east, north]) => ({ lat: north / 111_195, lon: east / 111_195 });

/** @param {Point[]} points @param {object[]} [turns] */
function routeThrough(points, turns = []) {
  const all = [{ kind: 'depart', line_index: 0 }, ...turns, { kind: 'arrive', line_index: points.length - 1 }];
  return measureRoute({ line: points.map(place), duration_s: 100, turns: all.map((turn) => Object.assign({ street: '' }, turn)) });
}

/** One point for each second. @param {Point[]} corners @returns {Point[]} */
function drive(corners, speedMS = 10) {
  const points = corners.slice(1).flatMap(([east, north], index) => {
    const [fromEast, fromNorth] = corners[index];
    const count = Math.round(Math.hypot(east - fromEast, north - fromNorth) / speedMS);
    return Array.from({ length: count }, (_, step) => [fromEast + ((east - fromEast) * (step + 1)) / count, fromNorth + ((north - fromNorth) * (step + 1)) / count]);
  });
  return /** @type {Point[]} */ ([corners[0], ...points]);
}

/** The progress after each point. @param {object} route @param {Point[]} points */
function follow(route, points, { everyMs = 1_000, ...reported } = {}) {
  const all = [];
  for (const [index, point] of points.entries()) {
    const at = { ...place(point), at: index * everyMs, accuracy_m: 8, heading_deg: null, speed_cm_s: null, ...reported };
    all.push(index === 0 ? begin(route, at) : advance(route, all.at(-1), at));
  }
  return all;
}

/** @param {{ state: string }[]} all */
const firstOff = (all) => all.findIndex(({ state }) => state === 'off');

/** @param {object} route @param {Point[]} points @returns {string[]} */
function spoken(route, points) {
  const said = [];
  for (const progress of follow(route, points)) {
    const next = announce(route, progress, said.at(-1));
    if (next) said.push(next);
  }
  return said.map((one) => sentence(one, 'pickup'));
}

/** @type {Point[]} */
const corner = [[0, 0], [0, 500], [500, 500]];
const right = routeThrough(corner, [{ kind: 'turn', modifier: 'right', street: 'Main Street', line_index: 1 }]);

test('a car that follows the route is measured along it, at any speed', () => {
  for (const speedMS of [2, 10, 25, 50]) {
    const all = follow(right, drive(corner, speedMS));
    assert.equal(firstOff(all), -1, `${speedMS} m/s`);
    assert.equal(Math.round(all.at(-1).alongM), 1_000, `${speedMS} m/s`);
  }
});

test('a wrong turn, a missed turn and a U-turn are noticed within nine seconds', () => {
  /** @type {Point[][]} */
  const mistakes = [[[0, 300], [-400, 300]], [[0, 500], [0, 900]], [[0, 500], [-400, 500]], [[0, 400], [0, 0]]];
  for (const [wrongAt, to] of mistakes) {
    for (const speedMS of [6, 10, 20]) {
      const before = drive([[0, 0], wrongAt], speedMS).length - 1;
      const seconds = firstOff(follow(right, drive([[0, 0], wrongAt, to], speedMS))) - before;
      assert.ok(seconds > 0 && seconds <= 9, `to ${to} at ${speedMS} m/s: ${seconds} s`);
    }
  }
});

test('a wrong turn is noticed on a phone that repeats its positions, or reports seldom', () => {
  /** @type {Point[]} */
  const wrong = [[0, 0], [0, 320], [-400, 320]];
  const twice = follow(right, drive(wrong).flatMap((point) => [point, point]), { everyMs: 500 });
  const seldom = follow(right, drive(wrong, 40), { everyMs: 4_000 });
  for (const all of [twice, seldom]) assert.ok(all[firstOff(all)].car.at <= 32_000 + 9_000);
});

test('a position that jumps away for up to six seconds changes nothing', () => {
  for (const jumpM of [45, 80, 300, 5_000]) {
    for (const seconds of [1, 2, 4, 6]) {
      const all = follow(right, drive(corner).map(([east, north], index) => [index >= 10 && index < 10 + seconds ? east - jumpM : east, north]));
      assert.equal(firstOff(all), -1, `${jumpM} m for ${seconds} s`);
      assert.equal(Math.round(all[10 + seconds].alongM), 100 + seconds * 10);
    }
  }
});

test('a position that jumps onto a later part of the route skips no turn', () => {
  const points = drive(corner).with(10, [200, 500]);
  assert.equal(Math.round(follow(right, points)[10].alongM), 90);
  assert.deepEqual(spoken(right, points), spoken(right, drive(corner)));
});

test('a position that stays elsewhere is believed', () => {
  assert.equal(firstOff(follow(right, [[0, 0], ...Array.from({ length: 10 }, () => /** @type {Point} */ ([-300, 0]))])), 8);
});

test('a car that stands for ten minutes with a drifting position keeps its route', () => {
  let seed = 1;
  const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647 - 0.5;
  /** @type {Point[]} */
  const scattered = Array.from({ length: 600 }, () => [random() * 80, 200 + random() * 80]);
  /** @type {Point[]} */
  const wandering = Array.from({ length: 600 }, (_, second) => [60 * Math.sin(second / 40), 200 + 30 * Math.sin(second / 55)]);
  for (const drift of [scattered, wandering]) {
    assert.equal(firstOff(follow(right, [[0, 200], ...drift])), -1);
    assert.equal(firstOff(follow(right, [[0, 200], ...drift], { speed_cm_s: 0 })), -1);
  }
});

test('a position from the mobile network is ignored', () => {
  assert.equal(firstOff(follow(right, drive([[0, 0], [-900, 0]]), { accuracy_m: 600 })), -1);
});

test('a street that the route passes twice is not confused', () => {
  /** @type {Point[][]} */
  const routes = [[[0, 0], [0, 300], [0, 0], [200, 0]], [[0, 0], [0, 300], [100, 300], [100, 100], [0, 100], [0, 500]]];
  for (const points of routes) {
    const all = follow(routeThrough(points), drive(points));
    assert.deepEqual(all.map(({ alongM }) => Math.round(alongM)), all.map((_, second) => second * 10));
  }
});

test('after a reload, the car continues on the pass where it was', () => {
  const route = routeThrough([[0, 0], [0, 300], [0, 0]]);
  assert.equal(Math.round(begin(route, { ...place([0, 100]), at: 0, accuracy_m: 8, heading_deg: null, speed_cm_s: null }, 480).alongM), 500);
});

test('a car that comes back to its old route continues there', () => {
  const all = follow(right, drive([[0, 0], [0, 200], [200, 200], [200, 500], [400, 500]]));
  assert.ok(firstOff(all) > 0);
  assert.deepEqual([all.at(-1).state, Math.round(all.at(-1).alongM)], ['on', 900]);
});

test('a car in a car park approaches the route, and has not left it', () => {
  const all = follow(right, [...Array.from({ length: 20 }, () => /** @type {Point} */ ([-60, 0])), ...drive([[-30, 0], [0, 0], [0, 100]])]);
  assert.deepEqual([all[19].state, all.at(-1).state, firstOff(all)], ['approaching', 'on', -1]);
});

test('each turn is spoken ahead and just before it, and the arrival once', () => {
  assert.deepEqual(spoken(right, [...drive(corner), [500, 500], [500, 500]]), [
    'In 500 metres, turn right onto Main Street',
    'In 250 metres, turn right onto Main Street',
    'Turn right onto Main Street',
    'In 500 metres, arrive at the pickup',
    'In 250 metres, arrive at the pickup',
    'You have reached the pickup',
  ]);
});

test('a turn that follows closely is spoken with the one before, and a new name is not spoken', () => {
  /** @type {Point[]} */
  const points = [[0, 0], [0, 50], [0, 100], [80, 100], [80, 300]];
  const turns = [
    { kind: 'new name', modifier: 'straight', street: 'High Street', line_index: 1 },
    { kind: 'end of road', modifier: 'right', line_index: 2 },
    { kind: 'fork', modifier: 'slight left', line_index: 3 },
  ];
  assert.deepEqual(spoken(routeThrough(points, turns), drive(points)).slice(0, 3), ['In 100 metres, turn right, then keep left', 'Turn right, then keep left', 'Keep left']);
});

test('a roundabout is spoken with its exit, in the language and the units of the app', (t) => {
  t.after(() => (chooseLanguage('en'), setCountry('DE')));
  const route = routeThrough(corner, [{ kind: 'roundabout', modifier: 'right', exit: 2, street: 'Bahnzeile', line_index: 1 }]);
  chooseLanguage('de');
  assert.equal(spoken(route, [[0, 0]])[0], 'In 500 Metern im Kreisverkehr die 2. Ausfahrt nehmen auf Bahnzeile');
  chooseLanguage('en');
  setCountry('US');
  assert.equal(spoken(route, [[0, 0]])[0], 'In 0.3 miles, at the roundabout, take exit 2 onto Bahnzeile');
  assert.deepEqual(roundDistance(100), { count: '350', unit: 'ft' });
});

test('the legs lead to the pickup, each stop and the destination', () => {
  const trip = { id: 't', state: 'EN_ROUTE', pickup: place([0, 0]), stops: [place([0, 500])], dropoff: place([0, 0]), reached_stops: 0 };
  /** @param {object} changes */
  const goals = (changes) => {
    const { current, later } = legsLeft({ ...trip, ...changes });
    return [current, ...later].map((leg) => leg?.goal);
  };
  assert.deepEqual(goals({}), ['pickup', 'stop', 'destination']);
  assert.deepEqual(goals({ state: 'ARRIVED' }), [undefined, 'stop', 'destination']);
  assert.deepEqual(goals({ state: 'IN_PROGRESS', reached_stops: 1, is_at_stop: true }), ['stop', 'destination']);
  assert.deepEqual(goals({ state: 'IN_PROGRESS', reached_stops: 1 }), ['destination']);
  assert.deepEqual(goals({ state: 'IN_PROGRESS', stops: [], dropoff: null }), [undefined]);
  assert.notEqual(legsLeft(trip).current.key, legsLeft(trip).later[1].key, 'a round trip ends where it began');
});

test('the tiles of a long route are loaded from its start, up to a limit', () => {
  const tiles = tilesAlong([{ lat: 37.7793, lon: -122.4193 }, { lat: 38.7793, lon: -122.4193 }], 15);
  assert.ok(tiles.slice(0, 4).includes('15/5241/12664'), String(tiles));
  assert.ok(tiles.length >= 48 && tiles.length < 52);
});

test('a car without a reported heading faces where it has driven, even at a red light', () => {
  /** @param {Point[]} points */
  const heading = (points) =>
    points.reduce((course, point, index) => steer(course, { ...place(point), at: index * 1_000, accuracy_m: 8, heading_deg: null, speed_cm_s: null }), undefined).last?.headingDeg;
  const south = drive([[0, 0], [0, -50]]);
  const waiting = Array.from({ length: 20 }, () => south.at(-1));
  assert.equal(Math.round(heading(south)), 180);
  assert.equal(Math.round(heading([...south, ...waiting])), 180);
  assert.equal(heading(waiting), undefined);
  assert.equal(heading([...south, ...drive([[0, -50], [30, -50]], 1)]), undefined);
});

test('a small roundabout is announced with its exit', () => {
  chooseLanguage('en');
  const route = routeThrough(corner, [{ kind: 'roundabout turn', modifier: 'right', exit: 2, line_index: 1 }]);
  assert.ok(spoken(route, drive(corner)).includes('At the roundabout, take exit 2'));
});
