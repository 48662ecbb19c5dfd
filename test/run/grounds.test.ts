/** What the verdict of a run rests on: the strength of its attacks, its baseline run, and the findings of all judges. */
import { expect, test } from 'vitest';
import { weakenedKind } from '../../src/kernel/verdicts/notes.ts';
import { AttackStrength } from '../../src/run/attack-strength.ts';
import { baselineOf, haveSameModel, learnBaseline, listOtherBaselines, listOverrides } from '../../src/run/baseline.ts';
import { bothWitnesses } from '../../src/run/both-witnesses.ts';
import { CallOutcomeCounter, createPhaseCounts, findUnanswered } from '../../src/run/call-outcomes.ts';
import { JoinedBytes } from '../../src/run/joined-bytes.ts';
import { observed } from '../support/simulations/observations.ts';

const updateKinds = { counted: 'update-counted', refused: 'update-refused', field: 'worker' };
const registry = { systems: [{ updateKinds }], roles: new Map(), adversaries: new Map() };

function listWeakened(observations, isComplete = true) {
  const wrap = [
    { as: './pair.ts', role: 'worker', nodes: ['worker-00', 'worker-01'] },
    { as: './single.ts', role: 'worker', nodes: ['worker-02'] },
  ];
  const strength = new AttackStrength({ wrap }, registry);
  for (const observation of observations) strength.observe(observation);
  return strength.listWeakened(isComplete);
}
const judged = (kind, worker) => observed(1, 'aggregator-00', `update-${kind}`, { worker: `worker-0${worker}` });

test.each([
  ['only an honest update counts', [judged('counted', 3)], true, ['./pair.ts', './single.ts']],
  ['one attacker of a pair counts', [judged('counted', 1)], true, ['./single.ts']],
  ['an attacker is refused', [judged('counted', 3), judged('refused', 2)], true, ['./pair.ts']],
  ['no update counts at all', [judged('refused', 3)], true, []],
  ['the run is cut short', [judged('counted', 3)], false, []],
])('the right attacks were never counted if %s', (_, observations, isComplete, attacks) => {
  expect(listWeakened(observations, isComplete)).toMatchObject(
    attacks.map((attack) => ({ attack, cause: 'never counted' })),
  );
});

test('the notes of weakened attackers are counted by attack and cause, also in a run that is cut short', () => {
  const notes = [
    ['alie', 'late'],
    ['alie', 'no rows'],
    ['ipm', 'late'],
    ['alie', 'late'],
  ].map(([attack, cause], round) =>
    observed(round, 'worker-00', weakenedKind, { attack, cause, round, detail: 'why' }),
  );
  expect(listWeakened(notes, false)).toMatchObject([
    { attack: 'alie', cause: 'late', times: 2, example: 'round 0, worker-00: why' },
    { attack: 'alie', cause: 'no rows', times: 1 },
    { attack: 'ipm', cause: 'late', times: 1 },
  ]);
});

const fixed = { measure: 'loss', bound: 1 };
const known = { measure: 'loss', baseline: { factor: 1, value: 0 } };
const relative = { measure: 'loss', baseline: { factor: 2 } };
const scenario = {
  seed: 2,
  world: 'tcp',
  buggify: {},
  recording: 'a',
  faults: [{}],
  reseed: [{}],
  wrap: [{ nodes: ['worker-00'] }],
  expect: [fixed, known, relative],
};

test('a baseline run is simulated with the same seed, and without anything that disturbs it', () => {
  expect(baselineOf(scenario)).toStrictEqual({
    seed: 2,
    world: 'sim',
    faults: [],
    reseed: [],
    wrap: [],
    expect: [fixed, known],
  });
  expect(baselineOf({ ...scenario, world: 'direct' }).world).toBe('direct');
});

test.each([
  ['passes', [], { loss: 0.5 }, 0.5],
  ['ends at 0', [], { loss: 0 }, 0],
  ['misses a property', [{ property: 'a node restarts' }], { loss: 0.5 }, 0.5],
  ['also stalls', [{ property: 'a node restarts' }, { property: '' }], { loss: 0.5 }, undefined],
  ['diverges', [], { loss: Infinity }, undefined],
  ['lacks the measure', [], {}, undefined],
])('a baseline run that %s gives the right value to the bound that lacks one', async (_, findings, measures, value) => {
  const learned = await learnBaseline(scenario, async () => ({ findings, measures }));
  expect(learned).toEqual({ ...scenario, expect: [fixed, known, { measure: 'loss', baseline: { factor: 2, value } }] });
});

test('further baseline runs have other seeds, and end early only at an equal model', () => {
  const listSeeds = (seed, runs) => listOtherBaselines({ ...scenario, seed }, { runs }).map((other) => other.seed);
  expect([listSeeds(2, 3), listSeeds(9, 3), listSeeds(9)]).toEqual([[1, 3], [1, 2], []]);
  const pairs = [
    ['a', 'a'],
    ['a', 'b'],
    [null, null],
  ].map((hashes) => hashes.map((modelHash) => ({ outcome: { modelHash } })));
  expect(pairs.map((pair) => haveSameModel(...pair))).toEqual([true, false, false]);
});

test('what is learned never overrides what the user has written', () => {
  expect(listOverrides({ a: 'off', b: [1], c: 2 }, (path) => path === 'c')).toEqual(['a=off', 'b=[1]']);
});

test.each([
  [1, 9, 'timedOut', 'before'],
  [1, 10, 'timedOut', 'during'],
  [1, 9, 'nodeStopped', 'during'],
  [20, 30, 'timedOut', 'during'],
  [21, 30, 'timedOut', 'after'],
])('a call from %i to %i ms that ends as %s lies %s a pause from 10 to 20 ms', (from, to, reason, phase) => {
  const pause = (id, atUs) => ({ id, trigger: { kind: 'time', atUs }, effect: { kind: 'pause', forUs: 10_000 } });
  const counter = new CallOutcomeCounter({ world: 'sim', faults: [pause('hits', 10_000), pause('misses', 0)] });
  const observations = [
    observed(from, 'n-00', 'world-operation-called', { call: 'c', name: 'get' }),
    observed(12, 'n-00', 'world-fault-hit', { fault: 'hits' }),
    observed(to, 'n-00', 'world-operation-ended', { call: 'c', outcome: 'unknown', reason }),
  ];
  for (const observation of observations.sort((a, b) => a.at - b.at)) counter.observe(observation);
  expect(counter.count()).toEqual({ get: { ...createPhaseCounts(), [phase]: { answered: 0, declined: 0, open: 1 } } });
});

test('an operation is unanswered after the faults only if it was called then', () => {
  const [answered, open] = [1, 0].map((count) => ({ answered: count, declined: 0, open: 1 }));
  const phases = {
    never: { after: open },
    stuck: { before: answered, after: open },
    unused: { during: answered },
    sound: { after: answered },
  };
  const operations = Object.entries(phases).map(([name, counts]) => [name, { ...createPhaseCounts(), ...counts }]);
  expect(findUnanswered(Object.fromEntries(operations))).toEqual({ ever: ['never'], afterFaults: ['stuck'] });
});

test.each(['input', 'command', 'observed', 'fate', 'hit', 'lifeChanging', 'struck'])(
  'both witnesses of a run are told of each %s',
  (method) => {
    const told = [];
    const [first, second] = [1, 2].map((number) => ({ [method]: (what) => told.push([number, what]) }));
    bothWitnesses(first, second)[method]('it');
    expect(told).toEqual([
      [1, 'it'],
      [2, 'it'],
    ]);
  },
);

test('every range of a growing file is read from its valid part and its ending, never from what was written later', () => {
  const source = { read: (offset, length) => Uint8Array.of(1, 2, 3, 99, 99, 99).subarray(offset, offset + length) };
  const joined = new JoinedBytes(source, 3, Uint8Array.of(4, 5));
  for (let offset = 0; offset <= 6; offset += 1) {
    for (let length = 0; length <= 7; length += 1) {
      expect([...joined.read(offset, length)]).toEqual([1, 2, 3, 4, 5].slice(offset, offset + length));
    }
  }
});
