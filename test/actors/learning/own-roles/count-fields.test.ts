/** An attack does the same whatever a message calls its round and its rows, or it is refused before the run. */
import { Count, protocol, role } from 'orrery';
import { deliver, learning, merge, train, Vector } from 'orrery/ml';
import { expect, test } from 'vitest';
import { runPlain } from '../../../protocols/learning/own-roles/laws/runs.ts';
import { resultOf } from './runs.ts';

function makeRoles([roundName, rowsName], fields) {
  const Update = { [roundName]: Count, update: Vector, ...(rowsName && { [rowsName]: Count }) };
  const messages = protocol('named', { messages: { Train: { round: Count, weights: Vector }, Update } });
  const named = learning(messages, { learners: 'device', updates: 'Update', ...(fields && { fields }) });
  const device = role('device', {
    protocol: named,
    knows: ['server'],
    on: {
      Train: ({ round, weights }, node) => train(node, { round, weights }),
      trained: ({ round, update, samples }, node) =>
        node.send(node.known.server, 'Update', {
          [roundName]: round,
          update,
          ...(rowsName && { [rowsName]: samples }),
        }),
    },
  });
  const server = role('server', {
    protocol: named,
    knows: ['device'],
    concludes: true,
    state: { round: 0, weights: null, updates: [] },
    start: (node, { delivered }) => deliver(node, delivered),
    on: {
      delivered({ round, weights }, node) {
        if (round >= node.options.training.rounds) return node.finish();
        node.set({ round: round + 1, weights, updates: [] });
        node.send(node.known.device, 'Train', { round: round + 1, weights });
      },
      Update(message, node) {
        node.draft.updates.push({ from: node.from, update: message.update, samples: message[rowsName] ?? 1 });
        if (node.state.updates.length === node.known.device.length) merge(node, node.state);
      },
      merged: ({ round, weights }, node) => deliver(node, { round, weights }),
    },
  });
  return [server, device];
}

const attack = (roles, entry) =>
  runPlain(roles, { training: { rounds: 3 }, wrap: { device: { who: '0..0', ...entry } } });
const lossOf = (run) => resultOf(run).evaluation.loss;
const lie = { as: 'ipm', factor: 1, rowsFactor: 100 };

test('declared fields give the result of the default names', async () => {
  const usual = lossOf(await attack(makeRoles(['round', 'samples']), lie));
  expect(lossOf(await attack(makeRoles(['step', 'count'], { round: 'step', rows: 'count' }), lie))).toBe(usual);
  expect(lossOf(await attack(makeRoles(['round', 'samples']), { ...lie, rowsFactor: 1 }))).toBeLessThan(usual);
});

test.each([
  [['round', 'count'], undefined, { as: 'sign-flip', rowsFactor: 9 }, "fields: { rows: 'count' }"],
  [['round', 'count'], undefined, { as: 'worst-case' }, "fields: { rows: 'count' }"],
  [['round', 'count'], undefined, { as: 'any' }, "fields: { rows: 'count' }"],
  [['step', 'samples'], undefined, { as: 'alie' }, "fields: { round: 'step' }"],
  [['step', 'samples'], { round: 'round' }, { as: 'alie' }, "fields: { round: 'step' }"],
  [['step', 'count'], undefined, { as: 'zero', rowsFactor: 9 }, 'NAME is one of step, count'],
  [['round', null], undefined, lie, 'no message Update states rows'],
  [['round', 'count'], { rows: null }, lie, 'no message Update states rows'],
])('with the fields %j, declared as %j, %j is refused', async (names, fields, entry, message) => {
  await expect(attack(makeRoles(names, fields), entry)).rejects.toThrow(message);
});

test('an attack that needs no field runs, and `any` leaves out only the lie about rows', async () => {
  expect((await attack(makeRoles(['step', 'count']), { as: 'sign-flip' })).verdict).toBe('pass');
  expect((await attack(makeRoles(['round', null]), { as: 'any' })).scenario.wrap).toMatchObject([{ as: 'ipm' }]);
});

test.each([
  [
    { rows: 'cuont' },
    'names the field cuont as the rows, but no message has that number: write one of round, count, or null',
  ],
  [{ row: 'count' }, 'the fields of learning() have no part'],
  ['count', 'the fields of learning() are a map'],
])('the declaration %j is refused', (fields, message) => {
  expect(() => makeRoles(['round', 'count'], fields)).toThrow(message);
});
