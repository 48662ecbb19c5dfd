/** The invariant and the declarations of each example hold under a fault, and a planted bug violates them. */
import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { copyWithChange, makeExamplesFolder, names, readQuietScenario, shrinkData } from './examples.ts';

const folder = makeExamplesFolder();

const restart = (role: string, after = '100ms') => ({ at: 'round 3', kill: { [role]: 1 }, restart: after });

describe.for([
  {
    name: 'hierarchical',
    bug: 'the cloud takes the plain mean of the edges',
    fault: restart('device'),
    change: [
      "node.known.cloud, 'Model', { round, weights, samples }",
      "node.known.cloud, 'Model', { round, weights, samples: 1 }",
    ],
  },
  {
    name: 'd-psgd',
    bug: "a peer keeps a neighbour's old model",
    fault: restart('member', '2s'),
    laws: ['updates are no staler than declared'],
    change: ['{ from, round, weights }] });', '{ from, round, weights }, { from, round: round + 1, weights }] });'],
  },
  {
    name: 'push-sum',
    bug: 'a peer forgets its ledger at a restart',
    fault: restart('pusher'),
    change: ['else node.save({ pushed });', 'else node.save({ pushed: { ...pushed, ledger: firstLedger } });'],
  },
  {
    name: 'push-sum',
    bug: 'a peer keeps the mass that it pushes',
    fault: restart('pusher'),
    change: ['ledger.mass -= share * receivers.length;', ''],
  },
  {
    name: 'ifca',
    bug: 'every cluster averages all updates',
    fault: restart('server'),
    change: ['.filter(({ cluster }) => cluster === tag)', ''],
  },
  {
    name: 'ditto',
    bug: 'a device reads the wrong record at a restart',
    fault: restart('device'),
    change: ['(node, { deliveredPersonal })', '(node, { delivered: deliveredPersonal })'],
  },
])('in $name, where $bug', ({ name, fault, laws = [], change: [before, after] }) => {
  const scenario = { ...shrinkData(readQuietScenario(name)), faults: [{ id: 'it', ...fault }] };

  test('the invariant holds without the bug', async () => {
    expect(await runScenario(scenario, { folder })).toMatchObject({ verdict: 'pass', findings: [] });
  });

  test('the bug violates it', async () => {
    const { findings } = await runScenario(scenario, { folder: copyWithChange(name, before, after) });
    expect(findings).toMatchObject(
      [scenario.expect[0].always, ...laws].map((property) => ({ class: 'fail', property })),
    );
  });
});

test.for([
  ['ditto', 'from: node.from, update, samples }', 'from: node.from, update }'],
  ['ifca', '({ from, update })) });', '({ from, update, samples: Number(from.at(-1)) + 1 })) });'],
  ['hierarchical', 'from: node.from, weights, samples }', 'from: node.from, weights }'],
])('a wrong weight in %s breaks its declaration', async ([name, before, after]) => {
  const scenario = shrinkData(readQuietScenario(name));
  // Only shares of unequal sizes and the rule `mean` let a wrong weight show.
  const shares = name === 'ifca' ? {} : { partition: 'dirichlet', alpha: 1 };
  const training = { ...scenario.training, ...shares, aggregate: 'mean', byzantine: 0 };
  const { findings } = await runScenario({ ...scenario, training }, { folder: copyWithChange(name, before, after) });
  expect(findings).toMatchObject([{ class: 'fail', property: 'updates are weighed as declared' }]);
});

test.for(names)('a Byzantine learner of %s changes the models, and violates no invariant', async (name) => {
  const scenario = shrinkData(readQuietScenario(name));
  const learners = Object.keys(scenario.nodes).at(-1);
  const honest = await runScenario(scenario, { folder });
  const attacked = await runScenario(
    { ...scenario, wrap: { [learners]: { who: '1..1', as: 'sign-flip' } } },
    { folder },
  );
  expect(attacked).toMatchObject({ verdict: 'pass', findings: [] });
  expect(attacked.measures).not.toEqual(honest.measures);
});

test('push-sum gets back the mass of lost messages and of a peer that restarts', async () => {
  const scenario = shrinkData(readQuietScenario('push-sum'));
  async function measureLastMass(faults) {
    const run = await runScenario({ ...scenario, faults }, { folder, set: { 'training.rounds': 20 } });
    expect(run).toMatchObject({ verdict: 'pass', findings: [] });
    const ledgers = run.observations.filter(({ kind }) => kind === 'booked');
    const masses = new Map(ledgers.map(({ node, data }) => [node, data.mass]));
    return [...masses.values()].reduce((total, mass) => total + mass);
  }
  const faults = [{ id: 'misses-pushes', ...restart('pusher', '2500ms') }];
  expect((await measureLastMass(faults)) / (await measureLastMass([]))).toBeCloseTo(1, 2);
});
