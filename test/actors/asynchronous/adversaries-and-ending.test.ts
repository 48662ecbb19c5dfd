/** What adversaries send a parameter server, and which failures stop it. */
import { expect, test } from 'vitest';
import { asynchronousAdversaries } from '../../../src/actors/asynchronous/adversaries.ts';
import { noteFailure } from '../../../src/actors/asynchronous/server-ending.ts';
import { Step } from '../../../src/kernel/step.ts';

const find = (name) => asynchronousAdversaries.find((adversary) => adversary.name === name);
const submission = (assignment) => ({
  type: 'send',
  to: 'server-00',
  message: { kind: 'ResultSubmitted', assignment },
});

test('a late worker holds each update back until its patience has ended', () => {
  const { start, speak } = find('async-too-late');
  const { memory } = speak(start({ options: { patience: 50 } }), submission(1), 0, { mono: 100 });
  expect([149, 150].map((mono) => speak(memory, submission(1), 0, { mono }))).toEqual([{ say: [] }, undefined]);
  expect(speak(memory, submission(2), 0, { mono: 150 }).say).toMatchObject([{ type: 'act' }]);
});

test('a stuffing worker repeats its update under the neighbouring assignments', () => {
  const { say } = find('async-stuffing').speak(null, submission(5));
  expect(say.flatMap(({ message }) => message?.assignment ?? [])).toEqual([5, 5, 4, 6]);
});

test.each([
  ['async-sign-flip', {}, 'train'],
  ['async-non-finite', {}, 'compress'],
  ['async-non-finite', null, 'train'],
])('%s with the compression %j spoils the result of %s', (name, compression, spoiled) => {
  const { start, hear } = find(name);
  const memory = start({ config: { asynchronous: { compression } }, options: {} });
  expect(['train', 'compress'].filter((key) => hear(memory, { event: { type: 'computed', key, result: {} } }))).toEqual(
    [spoiled],
  );
});

test.each([
  ['deviceFailed', []],
  ['bad', [4]],
])('after a task fails with %s in round 4, the server stops in the rounds %j', (reason, rounds) => {
  const step = new Step({ model: { version: 3 } }, {});
  noteFailure(step, { task: 'merge', reason });
  expect(step.commands.filter(({ kind }) => kind === 'parameter-server-stopped').map(({ data }) => data.round)).toEqual(
    rounds,
  );
});
