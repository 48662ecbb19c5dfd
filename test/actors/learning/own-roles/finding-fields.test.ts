/** An attack finds the round and the rows of a message by their names or a declaration, and never guesses. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import {
  checkDeclaredFields,
  findCountFields,
  whyFieldIsLacking,
} from '../../../../src/actors/learning/own-roles/count-fields.ts';

const makeSchemas = (names) => ({
  note: Schema.String,
  ...Object.fromEntries(names.map((name) => [name, Schema.Int])),
});

test.each([
  [
    ['round', 'numExamples', 'loss'],
    {},
    { roundField: 'round', rowsField: 'numExamples', undeclared: [], otherNumbers: ['loss'] },
  ],
  [['rounds', 'rowsLeft'], {}, { roundField: null, rowsField: null, undeclared: ['round', 'rows'] }],
  [
    ['round', 'step', 'samples'],
    { round: 'step', rows: null },
    { roundField: 'step', rowsField: null, undeclared: [] },
  ],
])('the numbers %j with the declaration %j give %j', (names, declared, found) => {
  expect(findCountFields(makeSchemas(names), declared)).toMatchObject({ ...found, hasNestedNumber: false });
});

function findLack(schemas, forgery, wrapped) {
  return whyFieldIsLacking(
    [{ kind: 'Update', ...findCountFields(schemas, {}) }],
    { name: 'sign-flip', readsHonest: false, ...forgery },
    wrapped,
  );
}

const lying = { options: { rowsFactor: 2 } };
const any = { options: {}, isAny: true };

test.each([
  [['step'], { readsHonest: true }, undefined, 'states the round'],
  [['step'], {}, any, 'states the round'],
  [['round', 'count'], {}, any, 'states the rows'],
  [['round', 'count'], {}, lying, 'states the rows'],
  [['round', 'count'], { name: 'worst-case' }, undefined, 'states the rows'],
  [['round'], {}, lying, 'would have no effect'],
])('with the numbers %j, the attack %j under %j is refused', (names, forgery, wrapped, words) => {
  expect(findLack(makeSchemas(names), forgery, wrapped)).toContain(words);
});

test('an attack runs if it needs no field, has it, or no number could be it', () => {
  expect(findLack(makeSchemas(['step']), {})).toBeUndefined();
  expect(findLack(makeSchemas(['round', 'rows', 'loss']), { readsHonest: true }, lying)).toBeUndefined();
  expect(findLack(makeSchemas([]), {}, any)).toBeUndefined();
  expect(findLack({ about: Schema.Struct({ round: Schema.Int }) }, {}, any)).toContain('must not lie inside');
});

test('a declared field must be a number of some message', () => {
  const protocol = { fields: { messages: { Open: makeSchemas([]), Update: makeSchemas(['step']) } } };
  expect(() => checkDeclaredFields(protocol, { round: 'step', rows: null })).not.toThrow();
  expect(() => checkDeclaredFields(protocol, { round: 'note' })).toThrow('no message has that number');
});
