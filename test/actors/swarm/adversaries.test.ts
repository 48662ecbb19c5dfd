/** What the adversaries of a swarm alter, and what they leave as it is. */
import { expect, it } from 'vitest';
import { allReduceAdversaries } from '../../../src/actors/swarm/adversaries/all-reduce.ts';
import { falseShares } from '../../../src/actors/swarm/checkpoints-adversary.ts';
import { negatedModel } from '../../../src/actors/swarm/gossip-adversary.ts';
import { falseState } from '../../../src/actors/swarm/peer-adversary.ts';
import { cutTask } from '../../../src/protocols/swarm/shared-checkpoints/tasks.ts';

const start = { options: { factor: 3 }, self: 'b', liars: ['a', 'b'] };
const sent = (message) => ({ type: 'send', to: 'c', message });
const [silentSender, silentReducer, wrongLength, corrupt] = allReduceAdversaries;
const cut = { type: 'compute', task: 'all-reduce/cut', input: { me: 1, vector: 'whole', spans: ['first', 'second'] } };
const afterCut = (adversary) => adversary.speak(adversary.start(start), cut).memory;

it.each([
  ['PartOffered', 0, true],
  ['HopConfirmed', 1, true],
  ['PartPassed', 0, true],
  ['PartPassed', 1, false],
  ['PartReduced', 1, false],
])('that the silent sender of part 1 withholds %s of part %i is %s', (kind, part, withholds) => {
  expect(silentSender.speak(afterCut(silentSender), sent({ kind, part })) !== undefined).toBe(withholds);
});

it('only messages with values get a wrong length, and only an emptied result is withheld', () => {
  const [full, empty] = ['part', null].map((values) => sent({ kind: 'PartReduced', values }));
  expect(wrongLength.speak(afterCut(wrongLength), full).say[0].message.values).toBe('whole');
  expect([wrongLength.speak(afterCut(wrongLength), empty), silentReducer.speak(null, full)]).toEqual([
    undefined,
    undefined,
  ]);
  expect(silentReducer.speak(null, empty).say).toMatchObject([{ type: 'act' }]);
});

it('each corrupted part is negated and scaled, and goes out in its own message', () => {
  const one = corrupt.speak(afterCut(corrupt), sent({ part: 0, values: 'x' }));
  const two = corrupt.speak(one.memory, sent({ part: 1, values: 'y' }));
  expect(two.say[0].input).toMatchObject({ span: 'second', values: 'y', factor: -3 });
  const done = corrupt.notice(two.memory, { type: 'computed', key: two.say[0].key, result: 'z' });
  expect(done.say[0]).toMatchObject(sent({ part: 1, values: 'z' }));
  expect(done.memory.held).toEqual(one.memory.held);
});

it('a negated model replaces the gossip once it is computed', () => {
  const train = { type: 'compute', key: 'train', input: { model: 'm', weights: 'w' } };
  const { memory, say } = negatedModel.speak(negatedModel.start(start), train);
  expect(say).toMatchObject([{ input: { terms: [{ factor: -3, vector: 'w' }] } }, train]);
  const gossip = sent({ kind: 'ModelGossiped', whole: null, difference: 'd' });
  expect(negatedModel.speak(memory, gossip)).toBeUndefined();
  const ready = negatedModel.notice(memory, { type: 'computed', result: { vector: 'v' } }).memory;
  expect(negatedModel.speak(ready, gossip).say[0].message).toMatchObject({ whole: 'v', difference: null });
});

it('a false state steps the wrong way, and its leader refuses each group after the first once', () => {
  const first = falseState.start(start);
  const task = { type: 'compute', task: 'learning/step-swarm-state', input: { rate: 2, samples: 5 } };
  expect(falseState.speak(first, task).say[0].input).toEqual({ rate: -6, samples: 5000 });
  const form = (memory, step) => falseState.speak(memory, sent({ kind: 'GroupFormed', group: { step } }));
  const { memory } = form(first, 2);
  const kinds = [form(first, 1), form(memory, 2), form(memory, 3)].map((reaction) => reaction?.say[0].message.kind);
  expect(kinds).toEqual([undefined, undefined, 'GroupRefused']);
});

it('a forged checkpoint lies far ahead, and each liar gives its own share of it', () => {
  const first = falseShares.start(start);
  const [, forgery] = falseShares.speak(first, { type: 'compute', task: cutTask.name, input: { step: 2 } }, 0, {}).say;
  expect(forgery.input).toMatchObject({ step: 1002, holders: ['a', 'b'] });
  const result = { manifest: { blob: 'forged' }, shares: ['of a', 'of b'] };
  const { memory } = falseShares.notice(first, { type: 'computed', key: forgery.key, result });
  const say = (message) => falseShares.speak(memory, sent(message), 0, {})?.say[0].message;
  const { offers } = say({ kind: 'CheckpointsOffered', offers: [] });
  expect(offers).toEqual([{ step: 1002, id: 'forged', holders: 2, isComplete: true }]);
  expect(['forged', 'true'].map((id) => say({ kind: 'CheckpointShareGone', id })?.share)).toEqual(['of b', undefined]);
});
