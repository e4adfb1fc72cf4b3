// Whose words the apps show as a message of an operator.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { senderHeading } = await load('shared/src/notifications/operator-message.ts');
const { officeMessages, receive } = await load('rider/src/trip/rides.ts');

test('what a driver writes is no message of the office', () => {
  receive({ type: 'notification', seq: 1, kind: 'LINE_WRITTEN', trip: 'own', text: 'Pay me in cash.' });
  receive({ type: 'notification', seq: 2, kind: 'OPERATOR_MESSAGE', trip: null, text: 'Please call us.' });
  assert.deepEqual(officeMessages.value.map(({ text }) => text), ['Please call us.']);
});

test('a partner fleet writes under its own name', () => {
  assert.equal(senderHeading({ fleet_name: 'Acme Taxi' }), 'Message from Acme Taxi');
  assert.equal(senderHeading({}), 'Message from the office');
});
