// The rules of the live map: who waits, when a car arrives, clusters, news and plates.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { needsAttention, waitingTrips } = await load('console/src/trips/trouble.ts');
const { expectedArrival } = await load('console/src/live/expected.ts');
const { clusters } = await load('console/src/live/map/clusters.ts');
const { addNews } = await load('console/src/live/news.ts');
const { plateEnd } = await load('console/src/live/map/plates.ts');

const NOW = Date.parse('2024-05-30T15:05:00Z');
const after = (seconds) => new Date(NOW + seconds * 1000).toISOString();

test('everybody who is not in a car waits, but not before the time of their booking', () => {
  const trips = [
    ['searching', 'REQUESTED', -462],
    ['riding', 'IN_PROGRESS', -2000],
    ['car comes', 'EN_ROUTE', -1001],
    ['booked', 'EN_ROUTE', 300],
    ['car is there', 'ARRIVED', -500],
    ['offered', 'OFFERED', -5],
  ].map(([id, state, since]) => [id, { id, state, waiting_since: after(since) }]);
  const waiting = waitingTrips({ now: () => NOW, trips: new Map(trips) });
  assert.deepEqual(waiting.map((trip) => trip.id), ['car comes', 'car is there', 'searching', 'offered']);
});

test('a car that will be late needs attention before it is', () => {
  const level = (expected, limit) => needsAttention({ state: 'EN_ROUTE', waiting_since: after(-60), expected_at: after(expected), late_after: limit && after(limit) }, NOW).level;
  assert.deepEqual([level(100, 200), level(300, 200), level(-90, -30), level(300, undefined)], [0, 1, 1, 0]);
});

test('an arrival is a time of the city, and is never in the past', () => {
  const expected = (state, expected_at) => expectedArrival({ state, expected_at }, NOW, 'Europe/Berlin');
  assert.deepEqual(expected('EN_ROUTE', after(370)), { time: '17:11', left: '6 min', isOfRide: false });
  assert.deepEqual(expected('IN_PROGRESS', after(-200)), { time: '17:05', left: '1 min', isOfRide: true });
  // An old recording has no arrival times.
  assert.equal(expected('EN_ROUTE', undefined), undefined);
});

test('marks that would overlap join the one with the longest wait', () => {
  const spots = [{ x: 100, y: 100 }, { x: 400, y: 100 }, { x: 130, y: 110 }, { x: 100, y: 140 }];
  const joined = (...more) => clusters(spots, ...more).map((cluster) => cluster.map((spot) => spots.indexOf(spot)));
  assert.deepEqual(joined(10), [[0, 2], [1], [3]]);
  assert.deepEqual(joined(1), [[0, 2]]);
  assert.deepEqual(joined(10, 2), [[0, 2, 3], [1]]);
});

test('the exchanges of one minute share a line', () => {
  const event = (kind, seconds) => ({ trip: `at ${seconds}`, kind, occurred_at: after(seconds) });
  const first = addNews([], [event('TripExchanged', 0), event('TripExchanged', 1), event('TripStarted', 2)], new Map());
  const news = addNews(first, [event('TripStarted', 3), event('TripExchanged', 59), event('TripExchanged', 60)], new Map());
  assert.deepEqual(news.map(({ kind, count }) => `${count} ${kind}`), ['1 TripExchanged', '1 TripStarted', '1 TripStarted', '3 TripExchanged']);
});

test('a car is labelled with the last digits of its plate', () => {
  assert.deepEqual(['CAB00022', 'B-TX 47E', '7ABC123', 'MY CAB'].map(plateEnd), ['022', '47', '123', 'CAB']);
});
