/** Invited peers in the simulator: a swarm or gossip whose first learner carries the registrar. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { chooseResult } from '../../../../src/protocols/learning/queue/rules.ts';
import type { PlayResult } from '../../../../src/protocols/learning/queue/supervision.ts';
import { runScenario, type ScenarioRun } from '../../../../src/testing/run-scenario.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const wordsOf = ({ execution }: ScenarioRun): string[] => execution.outcome.jobs!.map(({ words }) => words);

function seen({ observations }: ScenarioRun, wanted: string, fields: object = {}) {
  const fits = (values: Record<string, unknown>) => Object.entries(fields).every(([key, one]) => values[key] === one);
  return observations.filter(({ kind, node, data }) => kind === wanted && fits({ node, ...data }));
}

describe.each([
  { key: 'swarm', role: 'swarm-peer', options: {} },
  { key: 'gossip-averaging', role: 'gossip-learner', options: { wait: '2s' } },
])('$key', ({ key, role, options }) => {
  const [founder, second, third, fourth] = [0, 1, 2, 3].map((index) => `${role}-0${index}`);
  const call = (name: string, input: object, more: object = {}) => ({ node: founder, name, input, ...more });
  const submit = call('training.submit', { set: ['name=next', `${key}.rounds=2`] });

  async function run(words: object, rounds: number = 4): Promise<ScenarioRun> {
    const result = await runScenario({
      name: 'first',
      nodes: { [role]: 3 },
      invite: role,
      [key]: { model: 'bowl', rounds, ...options },
      network: { latency: '100ms' },
      limits: { virtualTime: '10m' },
      expect: [{ sometimes: 'queue-changed' }],
      ...words,
    });
    expect(result.findings).toEqual([]);
    return result;
  }

  test('no peer trains before the last invited peer has joined', async () => {
    const result = await run({ operate: [{ at: '40s', node: third, name: 'roster.join' }] });

    expect(seen(result, 'round-opened')[0]!.at).toBeGreaterThan(40e6);
    expect(wordsOf(result)).toEqual(['training 1 (first): finished']);
  });

  test('a founder whose invitations are all withdrawn does not train alone', async () => {
    const joinLate = { at: '20s', node: second, name: 'roster.join', timeout: '5s' };
    const result = await run({ nodes: { [role]: 2 }, operate: [call('roster.remove', { node: second }), joinLate] });

    expect(seen(result, 'round-opened')).toEqual([]);
    expect(wordsOf(result)).toEqual(['training 1 (first): failed: fewer than two of its peers take part']);
  });

  test('a peer that is invited in mid-training catches up, and a removed one is left out', async () => {
    const operate = [
      call('roster.invite', { role }, { at: 'round 3' }),
      call('roster.remove', { node: second }, { at: 'round 34' }),
      submit,
    ];
    const result = await run({ nodes: { [role]: 4 }, operate }, 40);

    const roundsOf = (node: unknown) => seen(result, 'round-finished', { node }).map(({ data }) => data['round']);
    expect(roundsOf(fourth).slice(-4)).toEqual([39, 40, 1, 2]);
    expect(roundsOf(fourth)).not.toContain(3);
    expect(roundsOf(second)).not.toContain(40);
    expect(wordsOf(result)).toEqual(['training 1 (first): finished', 'training 2 (next): finished']);
  });

  test('a peer has no place in a training that was submitted before its invitation, but gets the model', async () => {
    const operate = [{ ...submit, at: 'round 1' }, call('roster.invite', { role })];
    const result = await run({ nodes: { [role]: 4 }, operate });

    expect(wordsOf(result)[1]).toContain(`finished; ${fourth} declined: it was invited after this training`);
    expect(seen(result, 'queue-delivered', { node: fourth, number: 2 })).toHaveLength(1);
  });

  test('the others finish while the founder is down, and one that restarts then does not play again', async () => {
    const faults = [
      { id: 'founder', at: 'round 2', kill: { id: founder }, restart: '90s' },
      { id: 'finisher', at: '80s', kill: { id: second }, restart: '1s' },
    ];
    const result = await run({ faults });

    const finished = seen(result, 'round-finished', { round: 4 }).filter(({ at }) => at < 80e6);
    expect(finished.map(({ node }) => node).sort()).toEqual([second, third]);
    expect(seen(result, 'queue-playing', { node: second })).toHaveLength(1);
    expect(seen(result, 'queue-changed', { node: founder, state: 'finished', hasResults: true })).toHaveLength(1);
    expect(seen(result, 'queue-delivered', { node: founder })).toHaveLength(1);
  });

  test('a running training stops only by force', async () => {
    const stop = (force: boolean, more: object) => call('training.stop', { number: 1, force }, more);
    const operate = [stop(false, { at: 'round 2', expect: 'declined' }), stop(true, { expect: 'answered' }), submit];

    expect(wordsOf(await run({ operate }, 500))).toEqual([
      'training 1 (first): stopped',
      'training 2 (next): finished',
    ]);
  });
});

test("the list names the founder's model, or else the commonest", () => {
  const resultOf = (sha256: string): PlayResult => ({
    how: 'finished',
    round: 1,
    reason: null,
    files: [{ name: 'model.safetensors', sha256, bytes: 1 }],
  });
  const results = new Map(['odd', 'common', 'common'].map((model, index) => [`peer-0${index + 1}`, resultOf(model)]));

  expect(chooseResult(results, 'peer-00')).toEqual(resultOf('common'));
  expect(chooseResult(results, 'peer-01')).toEqual(resultOf('odd'));

  results.set('peer-00', { ...resultOf('early'), how: 'stopped' });
  expect(chooseResult(results, 'peer-00')).toEqual(resultOf('common'));
});

describe('at sites, the first of which has other columns', () => {
  function runAtSites(words: object, key: string, options: object = {}): Promise<ScenarioRun> {
    const folder = temporaryFolder();
    cpSync(join(import.meta.dirname, '../../../guide-hunts/four-sites'), join(folder, 'sites'), { recursive: true });
    writeFileSync(join(folder, 'sites/east/patients.csv'), `height,outcome\n${'170,well\n180,ill\n'.repeat(6)}`);
    const sites = { folder: 'sites', classes: ['well', 'ill'], columns: { age: { mean: 55, deviation: 15 } } };
    const section = {
      dataset: 'sites',
      label: 'outcome',
      sites,
      model: 'softmax',
      rounds: 2,
      localSteps: 1,
      ...options,
    };
    const expected = [{ eventually: 'every site has the model' }];
    return runScenario({ name: 'first', ...words, [key]: section, expect: expected }, { folder });
  }

  test.each([
    ['swarm', 'swarm-peer', {}, {}],
    ['gossip-averaging', 'gossip-learner', {}, {}],
    ['asynchronous', 'async-worker', { 'parameter-server': 1 }, { buffer: 2 }],
  ])('%s leaves it out by name, and all get the model', async (key, role, server, options) => {
    const result = await runAtSites({ nodes: { ...server, [role]: 4 }, invite: role }, key, options);

    expect(result.findings).toEqual([]);
    expect(wordsOf(result)).toEqual([expect.stringContaining(`(first): finished; ${role}-00 declined: `)]);
  });

  test('a swarm that needs it fails before any site has trained', async () => {
    const result = await runAtSites({ nodes: { 'swarm-peer': 4 }, invite: 'swarm-peer' }, 'swarm', { minGroup: 4 });

    expect(seen(result, 'round-opened')).toEqual([]);
    expect(result.findings).toMatchObject([{ message: expect.stringContaining('for a group without swarm-peer-00') }]);
  });
});

test('in invited-swarm, the late hospital averages with the others in both trainings, from one budget', async () => {
  const result = await runScenario(join(import.meta.dirname, '../../../../scenarios/invited-swarm.yaml'));
  const late = { node: 'swarm-peer-03' };

  expect(result.findings).toEqual([]);
  expect(
    seen(result, 'swarm-stepped', late)
      .map(({ data }) => data['round'])
      .slice(-3),
  ).toEqual([12, 1, 2]);
  const steps = seen(result, 'queue-account-read', late).map(({ data }) => data['steps']);
  expect(steps).toEqual(seen(result, 'budget-charged', late).map((_, index) => 2 * (index + 1)));
});

test.each([
  ['invited-gossip', 'update-released', { node: 'gossip-learner-03' }],
  ['invited-buffered', 'result-counted', { worker: 'async-worker-03' }],
])('in %s, the late hospital enters the first training', async (name, kind, late) => {
  const result = await runScenario(join(import.meta.dirname, `../../../guide-hunts/${name}.yaml`));

  expect(result.findings).toEqual([]);
  expect(seen(result, kind, late)[0]!.at).toBeLessThan(seen(result, 'model-received')[0]!.at);
});

test('one finished peer of three ends a training only when the founder stops it', async () => {
  const at = { observe: 'swarm-stepped', where: { round: 2 } };
  const result = await runScenario({
    name: 'first',
    nodes: { 'swarm-peer': 3 },
    invite: 'swarm-peer',
    swarm: { model: 'bowl', rounds: 2 },
    faults: [{ id: 'gone', at, kill: { 'swarm-peer': '1..2' }, restart: '4m' }],
    operate: [{ at: '3m', node: 'swarm-peer-00', name: 'training.stop', input: { number: 1 }, expect: 'answered' }],
    expect: [{ eventually: 'every site has the model' }],
  });

  expect(result.findings).toEqual([]);
  expect(seen(result, 'queue-changed', { state: 'finished' })[0]!.at / 60e6).toBeCloseTo(3);
});
