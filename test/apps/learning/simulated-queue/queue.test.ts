/** One training after another in the simulator, with the real stewards and roles. */
import { join } from 'node:path';
import { Count, protocol, role, withDefault } from 'orrery';
import { expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../../src/testing/run-scenario.ts';

const folder = join(import.meta.dirname, '../../../guide-hunts');
const base = {
  name: 'first',
  nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3 },
  training: { model: 'bowl', rounds: 3, quorum: '50%' },
  expect: [{ eventually: 'training finished' }],
};
const run = (words: object): Promise<ScenarioRun> => runScenario({ ...base, invite: 'worker', ...words }, { folder });

const call = (name: string, input: object, more: object = {}) => ({ node: 'client-00', name, input, ...more });
const submit = (...set: string[]) => call('training.submit', { set });
const submitPrivate = (...set: string[]) => call('training.submit', { scenario: './private-hospitals.yaml', set });
const when = (number: number, state: string) => ({ observe: 'queue-changed', where: { number, state } });

const jobsOf = ({ execution }: ScenarioRun) => execution.outcome.jobs!;
const wordsOf = (result: ScenarioRun): string[] => jobsOf(result).map(({ words }) => words);
const seen = ({ observations }: ScenarioRun, wanted: string) => observations.filter(({ kind }) => kind === wanted);

test('each training gives the model of its own plain run', async () => {
  const training = { model: 'bowl', rounds: 3, quorum: '100%' };
  const result = await run({ training, operate: [submit('training.rounds=5', 'training.dimensions=7')] });
  const plain = await Promise.all(
    [training, { ...training, rounds: 5, dimensions: 7 }].map((one) => runScenario({ ...base, training: one })),
  );

  expect(result.findings).toEqual([]);
  expect(wordsOf(result)).toEqual(['training 1 (first): finished', 'training 2 (first-2): finished']);
  expect(jobsOf(result).map(({ outcome }) => outcome!.modelHash)).toEqual(
    plain.map(({ execution }) => execution.outcome.modelHash),
  );
  expect(jobsOf(result).every(({ outcome }) => outcome!.modelFile !== null)).toBe(true);
});

test.each([false, true])('a training is stopped (force: %s), and the next one runs', async (force) => {
  const stop = call('training.stop', { number: 1, force }, { at: 'round 2' });
  const result = await run({
    training: { ...base.training, rounds: 5_000 },
    operate: [submit('training.rounds=2'), stop],
  });

  expect(result.findings).toEqual([]);
  expect(wordsOf(result)).toEqual([expect.stringContaining('(first): stopped'), 'training 2 (first-2): finished']);
});

test('the account of a site outlasts trainings, and a training that fails does not pass', async () => {
  const result = await run({ operate: [submitPrivate(), submitPrivate(), submitPrivate('training.privacy=off')] });

  const steps = seen(result, 'queue-account-read')
    .filter(({ node }) => node === 'worker-00')
    .map(({ data }) => Number(data['steps']));
  expect(steps.map((total) => total / steps[0]!)).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  expect(wordsOf(result)[3]).toMatch(/failed: every worker has declined it.*adds no noise/u);
  expect(result.findings).toMatchObject([
    { property: 'training finished', message: expect.stringContaining('training 4') },
  ]);
});

test.each([
  [{}, []],
  [{ how: 'plainCopy' }, ['no budget is spent twice']],
])('a site that is restored by %j breaks %j', async (how, broken) => {
  const faults = [{ id: 'lost', at: '2s', for: '28s', restore: { nodes: { id: 'worker-00' }, ...how } }];
  const unmasked = submitPrivate('training.secureAggregation=off');
  const result = await run({ faults, operate: [unmasked, { ...unmasked, at: '35s' }] });
  expect(result.findings.map(({ property }) => property)).toEqual(broken);
});

test('a site gets a model only when it can reach a peer, and the run waits for that', async () => {
  const faults = [{ id: 'cut', at: 'round 2', for: '100s', partition: [{ id: 'worker-02' }, 'rest'] }];
  const result = await run({ faults, expect: [{ eventually: 'every site has the model' }] });

  expect(result.findings).toEqual([]);
  expect(seen(result, 'queue-delivered').find(({ data }) => data['node'] === 'worker-02')!.at).toBeGreaterThan(100e6);

  const { for: _, ...forGood } = faults[0]!;
  const { findings } = await run({ faults: [forGood], expect: [{ eventually: 'every site has the model' }] });
  expect(findings).toMatchObject([{ message: expect.stringContaining('has not reached worker-02') }]);
});

test('a site that still plays an ended training is kept out of the next', async () => {
  // It reaches the committee, but its steward can store no list.
  const faults = [{ id: 'full', at: 'round 2', for: '20m', disk: { nodes: { id: 'worker-02' }, full: true } }];
  const stop = call('training.stop', { number: 1, force: true }, { at: 'round 3' });
  const training = { ...base.training, rounds: 5_000 };
  const result = await run({ faults, training, operate: [submit('training.rounds=3'), stop] });

  const begunAt = seen(result, 'training-started')[1]!.at;
  const admitted = seen(result, 'worker-admitted').filter(({ at }) => at > begunAt - 10e6);
  expect(admitted.map(({ data }) => data['worker']).sort()).toEqual(['worker-00', 'worker-01']);
  expect(result.findings).toEqual([]);
});

test('the queue goes on when a restore has taken the only copy of an announced scenario', async () => {
  const faults = [{ id: 'lost', at: when(2, 'preparing'), for: '1us', restore: { nodes: { id: 'client-00' } } }];
  const result = await run({ faults, operate: [submit(), { ...submit('name=third'), at: '20s' }], expect: [] });

  expect(result.findings).toEqual([]);
  expect(wordsOf(result).slice(1)).toEqual([
    expect.stringContaining('failed: the registrar has lost'),
    'training 3 (third): finished',
  ]);
});

test('a follower whose disk was full at a removal gives the removed site nothing after a restart', async () => {
  const faults = [
    { id: 'away', at: '9s', kill: { id: 'worker-02' }, restart: '21s' },
    { id: 'full', at: '9s', for: '3s', disk: { nodes: { id: 'bootstrap-00' }, full: true } },
    { id: 'cut', at: '28s', for: '60s', partition: [{ ids: ['worker-02', 'bootstrap-00'] }, 'rest'] },
    { id: 'restart', at: '29s', kill: { id: 'bootstrap-00' }, restart: '1ms' },
  ];
  const operate = [call('roster.remove', { node: 'worker-02' }, { at: '10s' }), { ...submit(), at: '13s' }];
  expect((await run({ faults, operate })).findings).toEqual([]);
});

test('a training waits for a majority of its aggregators', async () => {
  const kill = { ids: ['aggregator-00', 'aggregator-01'] };
  const faults = [{ id: 'down', at: { observe: 'client-finished' }, kill, restart: '40s' }];
  const operate = [submit(), call('roster.remove', { node: 'aggregator-00' }, { at: when(2, 'preparing') })];
  const result = await run({ nodes: { ...base.nodes, aggregator: 3 }, faults, operate });

  expect(result.findings).toEqual([]);
  expect(seen(result, 'queue-playing').find(({ data }) => data['number'] === 2)!.at).toBeGreaterThan(40e6);
});

test('an aggregator that has reported for a training can vote in it, however often it restarts', async () => {
  const kill = { id: 'aggregator-01' };
  const ended = { observe: 'queue-changed', where: { node: kill.id, number: 1, state: 'finished' } };
  const faults = [
    { id: 'between', at: ended, kill, restart: '2s' },
    { id: 'at-start', at: when(2, 'running'), kill, restart: '2s' },
  ];
  const operate = [submit(), call('roster.remove', { node: 'aggregator-00' }, { at: when(2, 'preparing') })];
  expect((await run({ nodes: { ...base.nodes, aggregator: 3 }, faults, operate })).findings).toEqual([]);
});

test("a user's further role starts again for each training, with its options", async () => {
  const auditor = role('auditor', {
    protocol: protocol('audit', { messages: {}, observations: { began: { depth: Count, before: Count } } }),
    options: { depth: withDefault(Count, 1) },
    disk: { starts: 0 },
    start(node, { starts }) {
      node.observe('began', { depth: node.options.depth, before: starts });
      node.save('starts', starts + 1);
    },
  });
  const words = { invite: 'worker', nodes: { ...base.nodes, auditor: 1 }, operate: [submit('auditor.depth=2')] };
  const result = await runScenario({ ...base, ...words }, { roles: [auditor] });

  expect(result.findings).toEqual([]);
  expect(seen(result, 'began').map(({ data }) => data)).toEqual([
    { depth: 1, before: 0 },
    { depth: 2, before: 0 },
  ]);
});

test('a site joins directly beside one that has a tunnel', async () => {
  const carried = {
    nodes: { ...base.nodes, worker: 2, 'tunnel-client': 1, 'tunnel-server': 1 },
    machines: [
      ['worker-00', 'tunnel-client-00'],
      ['bootstrap-00', 'aggregator-00', 'client-00', 'tunnel-server-00'],
    ],
    carry: [{ nodes: { id: 'worker-00' }, over: 'tunnels' }],
    tunnels: { routes: [{ name: 'web', address: 'websocket://127.0.0.1:8443/feed' }] },
  };
  const result = await run({ ...carried, operate: [call('roster.invite', { role: 'worker', direct: true })] });
  expect(result.findings).toEqual([]);
  expect(seen(result, 'roster-joined').map(({ data }) => data['as'])).toEqual(['worker-00', 'worker-01']);

  const withCarrier = run({ ...carried, operate: [call('roster.invite', { role: 'worker' })] });
  await expect(withCarrier).rejects.toThrow('would admit worker-01 with tunnel-client-01');
});

test('an aggregator is replaced by invitation, and the next training has the new committee', async () => {
  const operate = [
    call('roster.invite', { role: 'aggregator' }, { at: 'round 1' }),
    { node: 'aggregator-03', name: 'roster.join', expect: 'answered' },
    call('roster.remove', { node: 'aggregator-00' }, { at: 'round 12', expect: 'answered' }),
    submit('training.rounds=2'),
  ];
  const words = { nodes: { ...base.nodes, aggregator: 4 }, training: { ...base.training, rounds: 20 } };
  const result = await run({ ...words, network: { latency: '50ms' }, operate });

  expect(result.findings).toEqual([]);
  expect(seen(result, 'leader-elected').at(-1)!.data['voters']).toEqual([
    'aggregator-01',
    'aggregator-02',
    'aggregator-03',
  ]);
});

test.each([
  [submit('training.runds=3'), 'training.runds'],
  [submit('trainig.rounds=3'), 'trainig'],
  [submit('nodes.worker=9'), 'belongs to the network'],
  [call('training.submit', { scenario: './absent.yaml' }), './absent.yaml does not exist'],
])('the submission %j is refused before the run', async (line, message) => {
  await expect(run({ operate: [line] })).rejects.toThrow(message);
});

test.each([1, 3])('a newcomer takes over when the only site was removed (aggregators: %i)', async (aggregator) => {
  const result = await run({
    nodes: { ...base.nodes, aggregator, worker: 2 },
    training: { ...base.training, rounds: 30, roundTimeout: '1m' },
    operate: [
      call('roster.remove', { node: 'worker-00' }, { at: 'round 2' }),
      call('roster.invite', { role: 'worker' }, { at: { observe: 'worker-removed' } }),
    ],
  });

  expect(result.findings).toEqual([]);
  expect(wordsOf(result)).toEqual(['training 1 (first): finished']);
});

const submitTwo = [
  { ...submit('name=second'), at: '10s' },
  { ...submit('name=third'), at: '25s' },
];
const changesOfThird = (result: ScenarioRun) =>
  seen(result, 'queue-changed').filter(({ data }) => data['name'] === 'third');
const restoreOfRegistrar = { id: 'lost', at: '8s', for: '12s', restore: { nodes: { id: 'client-00' }, down: '1s' } };

test("a restored registrar that is cut off gives no training's number to another", async () => {
  const cut = { id: 'cut', at: '19s', for: '21s', partition: [{ id: 'client-00' }, 'rest'] };
  const result = await run({ faults: [restoreOfRegistrar, cut], operate: submitTwo });
  expect(new Set(changesOfThird(result).map(({ data }) => data['number']))).toEqual(new Set([3]));
  expect(result.findings).toEqual([]);
});

test.each([
  ['restored', restoreOfRegistrar, true],
  ['only restarted', { id: 'down', at: '20s', kill: { id: 'client-00' }, restart: '1s' }, false],
])('a registrar that was %s knows whether to wait for an absent member', async (_, fault, waits) => {
  const cut = { id: 'cut', at: '19s', for: '21s', partition: [{ id: 'worker-02' }, 'rest'] };
  const result = await run({ faults: [fault, cut], operate: submitTwo });
  expect(changesOfThird(result)[0]!.at > 40_000_000).toBe(waits);
  expect(result.findings).toEqual([]);
});
