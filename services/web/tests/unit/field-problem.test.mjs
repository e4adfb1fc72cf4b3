// What stands under a field with a wrong value.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './source.mjs';

const { fieldProblem } = await load('shared/src/forms/field-problem.ts');

const problem = (fault, field) => fieldProblem({ type: 'text', value: 'x', title: '', step: '', dataset: {}, validity: { [fault]: true }, ...field });

test('the text says what to enter', () => {
  for (const [fault, field, expected] of [
    ['valid', {}, undefined],
    ['valueMissing', {}, 'Fill in this field.'],
    ['valueMissing', { type: 'checkbox' }, 'Tick this box to continue.'],
    ['patternMismatch', { value: '  ' }, 'Fill in this field.'],
    ['badInput', { type: 'date', value: '' }, 'Enter a complete date.'],
    ['tooShort', { minLength: 12 }, 'Enter at least 12 characters.'],
    ['rangeOverflow', { type: 'number', max: '1000' }, 'Enter 1,000 or less.'],
    ['rangeUnderflow', { type: 'date', min: '2030-05-01' }, 'Choose May 1, 2030 or later.'],
    ['stepMismatch', { type: 'number' }, 'Enter a whole number.'],
    ['stepMismatch', { type: 'number', step: '0.01' }, 'Enter a multiple of 0.01.'],
  ]) {
    assert.equal(problem(fault, field), expected);
  }
});

test('the own text of a field comes first', () => {
  assert.equal(problem('valueMissing', { dataset: { missing: 'Say why.' } }), 'Say why.');
  assert.equal(problem('patternMismatch', { title: 'Enter four digits.' }), 'Enter four digits.');
  assert.equal(problem('customError', { validationMessage: 'This is too much.' }), 'This is too much.');
});
