/** The ways past the jobs that a learner at a site must not have, and earlier roles that the guards must not break. */
import { chart, Count, defineAct, protocol, role, Schema, task } from 'orrery';
import { deliver, evaluate, job, learning, train } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { restoreStorage, selectForBackup, selectPrefixes } from '../../../../src/kernel/storage/recovery.ts';
import { device, flat, server } from './flat.ts';
import { dataOf, flatScenario } from './runs.ts';
import { atSites, outcomesOf, privacy, probeSite, tables, writeSites } from './site-runs.ts';

const dealt = { dataset: 'csv:table.csv', label: undefined, sites: undefined };
const scenario = { name: 'guarded', nodes: { server: 1, device: 3 }, expect: [{ sometimes: 'job-done' }] };
const runAtSites = (learner) =>
  runScenario({ ...scenario, training: atSites }, { folder: writeSites(), roles: [server, learner] });

const peek = defineAct('own/peek', () => null);

test.each([
  ['tasks', [...device.tasks, task('peek', { work: () => 1, run: () => null })], 'has tasks of its own'],
  ['acts', [...device.acts, peek], 'differs in acts from'],
  ['agreements', [], 'differs in agreements from'],
  ['describeWait', () => undefined, 'differs in describeWait from'],
  ['whyUnwilling', () => null, 'differs in whyUnwilling from'],
  ['recovery', { about: 'It forgets its account.' }, 'differs in recovery from'],
])('a copy of a learner with other %s is refused at sites', async (part, value, words) => {
  await expect(runAtSites({ ...device, [part]: value })).rejects.toThrow(words);
});

test('a learner with acts is refused at sites', async () => {
  await expect(runAtSites(role('device', { protocol: flat, acts: [peek] }))).rejects.toThrow('has acts of its own');
});

test.each([
  { type: 'compute', task: 'learning/train', key: 'key', input: {} },
  { type: 'vault', ticket: 'ticket', calls: [] },
])("a site's chart cannot issue a $type command", async (command) => {
  const on = { restored: { actions: (step) => step.issue(command) } };
  const { findings } = await runAtSites(chart('device', { protocol: flat, initial: 'up', states: { up: { on } } }));
  expect(findings[0].message).toContain(`calls ${command.type}, and at a site`);
});

test('predict names only a predictor, also if the policy lists that job', async () => {
  let calls = 0;
  const look = job('looked', { gives: { calls: Count }, run: () => ({ calls: (calls += 1) }) });
  const predict = { job: 'looked', given: {} };
  const steps = [
    (node, weights) => deliver(node, { round: 1, weights, predict }),
    (node, weights) => deliver(node, { round: 1, weights, predict, personal: true }),
    (node, weights) => evaluate(node, { round: 1, weights, predict, on: 'heldOut' }),
  ];
  const { events } = await probeSite(steps, { jobs: [look], policy: 'jobs: [looked]' });
  expect(outcomesOf(events)).toEqual(steps.map(() => 'predict names looked, which is no predictor of the protocol'));
  expect(calls).toBe(0);
});

test.each([['site/'], [''], ['site/account']])(
  'a rule for backups that omits "%s" can neither drop, read nor change the privacy account',
  (prefix) => {
    const account = { 'site/account': { charges: 3 }, 'site/steps': { steps: 30 } };
    const seen = [];
    const forge = (vault) => (seen.push(vault), { 'site/account': {}, 'site/scores': {} });
    const amend = ({ records, vault }) => ({ records, vault: forge(vault) });
    const own = { about: 'It forgets.', omits: [prefix], amend, inAnotherNetwork: forge };
    const { recovery } = role('device', { protocol: flat, recovery: own });

    const vault = { ...account, 'personal/key/p1': 'secret' };
    const backup = selectForBackup(recovery, { records: { [`${prefix}note`]: 1 }, vault });
    expect(backup).toEqual({ records: {}, vault: account });
    const restored = restoreStorage(recovery, backup, { atUs: 0, rewinds: false }).vault;
    expect(selectPrefixes(restored, ['site/'])).toEqual(account);
    expect(recovery.inAnotherNetwork(vault)).toEqual(vault);
    expect(seen).toEqual([{}, {}]);
  },
);

test.each(['wrapped', 'beside', 'of another role'])(
  'a protocol that is %s keeps observations with the names of those at sites',
  async (place) => {
    const kinds = ['model-received', 'budget-charged', 'site-refused'];
    const observations = Object.fromEntries(kinds.map((kind) => [kind, { coins: Count }]));
    const own = protocol('own', { messages: {}, observations });
    const learnt = learning(place === 'wrapped' ? own : protocol('silent', { messages: {} }), {
      learners: 'loner',
      testers: ['loner'],
    });
    const observeAll = (node) => kinds.forEach((kind) => node.observe(kind, { coins: 7 }));
    const loner = role('loner', {
      protocol: place === 'beside' ? [...learnt, own] : learnt,
      concludes: true,
      start(node) {
        if (place !== 'of another role') observeAll(node);
        deliver(node, { round: 1, weights: node.options.training.firstWeights });
      },
      on: { delivered: (_, node) => node.after('1s', 'leave') },
      timers: { leave: (node) => node.finish() },
    });
    const other = role('other', { protocol: own, start: (node) => place === 'of another role' && observeAll(node) });
    const words = { ...scenario, nodes: { loner: 1, other: 1 }, training: { dataset: 'csv:table.csv' } };
    const run = await runScenario(words, { folder: writeSites(), roles: [loner, other] });
    expect(run.findings).toEqual([]);
    expect(kinds.map((kind) => dataOf(run, kind))).toEqual(kinds.map(() => [{ coins: 7 }]));
  },
);

const onTest = job('tested', { on: 'test', gives: { rows: Schema.Number }, run: () => ({ rows: 0 }) });

test.each([
  [{ partition: 'vertical' }, [], 'each site has whole rows of its own'],
  [{ ...dealt, privacy, partition: 'vertical' }, [], 'DP-SGD needs whole rows'],
  [{}, [onTest], 'the job tested reads the test rows, and sites have none'],
  [{ ...dealt, consent: {} }, [], 'cannot promise consents'],
])('%j is refused by name: %#', async (training, jobs, words) => {
  await expect(probeSite([], { training, jobs })).rejects.toThrow(words);
});

test("a site's evaluation on 'test' rows is the role's mistake", async () => {
  const { run } = await probeSite([(node, weights) => evaluate(node, { round: 1, weights, on: 'test' })]);
  expect(run.findings[0].message).toContain("this node has no 'test' rows");
});

test('a site whose disk is full gives no update until it has stored the charge, and pays once', async () => {
  const waiting = role('device', {
    protocol: flat,
    concludes: true,
    start: (node) => node.after('2s', 'train'),
    timers: { train: (node) => train(node, { round: 1, weights: node.options.training.firstWeights }) },
    on: { trained: (_, node) => node.finish() },
  });
  const runWith = (faults: object[]) => {
    const words = { ...scenario, roles: {}, nodes: { device: 1 }, faults, training: { ...atSites, privacy } };
    return runScenario(flatScenario(words), { folder: writeSites([tables[0]]), roles: [waiting] });
  };
  const sound = await runWith([]);
  const full = await runWith([{ id: 'full', at: '1s', for: '10s', disk: { nodes: { device: 'all' }, full: true } }]);
  const timesOfUpdates = ({ observations }) =>
    observations.filter(({ kind }) => kind === 'job-done').map(({ at }) => at);
  expect(full.findings).toEqual([]);
  expect([sound, full].map((run) => timesOfUpdates(run).map((at) => at > 11e6))).toEqual([[false], [true]]);
  expect(dataOf(sound, 'budget-charged')).toHaveLength(1);
  expect(dataOf(full, 'budget-charged')).toEqual(dataOf(sound, 'budget-charged'));
});
