/** The owners of simulated sites approve, decline, answer late and never answer. */
import { expect, test } from 'vitest';
import { updateTurn } from '../../../../src/actors/learning/queue/turn.ts';
import { runScenario, type ScenarioRun } from '../../../../src/testing/run-scenario.ts';
import { searchScenario } from '../../../../src/testing/search-scenario.ts';
import { plant } from '../../../canaries/stewards/plant.ts';
import { patients, SiteProject, tableSites } from '../../../support/learning/site-project.ts';

const invariant = 'no site trains without approval';
const { trainer: _, ...table } = tableSites;
const section = { ...table, dataset: 'sites', rounds: 2 };

const ways = [
  { way: 'training', role: 'worker', registrar: 'client-00', others: { bootstrap: 1, aggregator: 1, client: 1 } },
  { way: 'swarm', role: 'swarm-peer', registrar: 'swarm-peer-00', others: {} },
  { way: 'gossip-averaging', role: 'gossip-learner', registrar: 'gossip-learner-00', others: {} },
  { way: 'asynchronous', role: 'async-worker', registrar: 'parameter-server-00', others: { 'parameter-server': 1 } },
] as const;

/** A network of three sites. Only the policy of the last one requires approval. */
function network({ way, role, registrar, others }: (typeof ways)[number] = ways[0]) {
  const project = new SiteProject(tableSites, [patients(30), patients(30), patients(30)]);
  project.write('sites/site-2/policy.yaml', 'approval: required');

  const { folder } = project;
  const site = `${role}-02`;
  const nodes = { ...others, [role]: 3 };
  const words = {
    name: 'first',
    nodes,
    invite: role,
    // A site whose owner is silent still counts for the quorum of rounds.
    [way]: { ...section, ...(way === 'training' && { quorum: '50%' }) },
    expect: [{ eventually: 'every site has the model' }],
  };
  return {
    site,
    words,
    folder,
    submit: { at: '1s', node: registrar, name: 'training.submit' },
    owner: (verb: string, number: number, at: unknown = '1s') => ({
      at,
      node: site,
      name: `training.${verb}`,
      input: { number },
    }),
    run: (more: object) => runScenario({ ...words, ...more }, { folder }),
  };
}

const seen = ({ observations }: ScenarioRun, wanted: string, node: string) =>
  observations.filter(({ kind, data }) => kind === wanted && data['node'] === node);
const played = (run: ScenarioRun, node: string) => seen(run, 'queue-playing', node).map(({ data }) => data['number']);
const wordsOf = ({ execution }: ScenarioRun): string[] => execution.outcome.jobs!.map(({ words }) => words);

test.for(ways)('$way waits for a late approval, and goes on after a decline and without an answer', async (way) => {
  const { site, owner, submit, run } = network(way);
  const result = await run({
    operate: [submit, submit, owner('approve', 1, '40s'), owner('decline', 2), owner('ignore', 3)],
  });

  expect(result.findings).toEqual([]);
  expect(result.observations.find(({ kind }) => kind === 'queue-playing')!.at).toBeGreaterThan(40e6);
  expect(played(result, site)).toEqual([1]);
  expect(wordsOf(result)).toEqual([
    'training 1 (first): finished',
    `training 2 (first-2): finished; ${site} declined: its owner has declined it`,
    `training 3 (first-3): finished; the owner of ${site} has not answered`,
  ]);
});

test('the first training does not begin without an answer, and the run names the owner', async () => {
  const { owner, run } = network();
  const result = await run({ operate: [owner('ignore', 1)] });
  expect(result.verdict).not.toBe('pass');
  expect(wordsOf(result)).toEqual(['training 1 (first): preparing; the owner of worker-02 has not answered']);
});

test.for([
  ['running', [1, 2], 'answered'],
  ['finished', [1], { declined: 'trainingEnded' }],
] as const)('an approval comes when its training is %s', async ([state, numbers, end]) => {
  const { site, owner, submit, run } = network();
  const at = { observe: 'queue-changed', where: { node: site, number: 2, state } };
  const result = await run({ operate: [submit, { ...owner('approve', 2, at), expect: end }] });
  expect(result.findings).toEqual([]);
  expect(played(result, site)).toEqual(numbers);
});

test('without a line, the owner whose policy requires it is asked once', async () => {
  const { site, run } = network();
  const result = await run({});
  expect(seen(result, 'queue-owner-awaited', site)).toHaveLength(1);
  expect(seen(result, 'queue-owner-awaited', 'worker-00')).toEqual([]);
  expect(played(result, site)).toEqual([1]);
});

test.for([
  [{ at: { observe: 'queue-owner-answered' }, kill: { id: 'worker-02' }, restart: '1s' }, 1],
  [{ at: '5s', for: '1s', restore: { nodes: { id: 'worker-02' } } }, 2],
] as const)('after %j the owner has answered %i times', async ([fault, times]) => {
  const { site, run } = network();
  const operate = [{ at: '20s', node: 'worker-00', name: 'roster.join' }];
  const result = await run({ operate, faults: [{ id: 'fault', ...fault }] });
  expect(result.findings).toEqual([]);
  expect(seen(result, 'queue-owner-answered', site)).toHaveLength(times);
});

test('a site that plays a declined training breaks the invariant', async () => {
  const { words, folder, owner } = network();
  const follower = plant('worker-follower', (step) => {
    if (step.state.turn?.refusal) updateTurn(step, { phase: 'loaded', refusal: null });
  });
  const { findings } = await runScenario({ ...words, operate: [owner('decline', 1)] }, { folder, roles: [follower] });
  expect(findings[0]).toMatchObject({ property: invariant, message: expect.stringContaining('owner had declined') });
});

test('a hunt from a shared start, in which a site waits for its owner, is clean', async () => {
  const { words, folder, owner, submit } = network();
  const chaos = {
    until: '30s',
    kinds: ['kill', 'powerOff', 'pause', 'partition', 'disk'],
    atOnce: { worker: 2, client: 1 },
    at: ['queue-owner-awaited', 'queue-owner-answered'],
  };
  const operate = [submit, owner('approve', 1, '8s'), owner('decline', 2, '25s')];
  const { hunt, failure } = await searchScenario(
    { ...words, operate, chaos, warm: { until: '5s' } },
    { folder, runs: 15 },
  );
  expect(failure?.findings).toBeUndefined();
  expect(hunt).toBe('clean');
});

test.for([
  [{ node: 'worker-00' }, 'write "approval: required"'],
  [{ node: 'client-00' }, 'client-00 is no site'],
  [{ input: { number: 2 } }, 'the last training is 1'],
  [{ input: {} }, 'number'],
] as const)('an answer with %j is refused', async ([change, message]) => {
  const { owner, run } = network();
  const refusal = await run({ operate: [{ ...owner('approve', 1), ...change }] }).then(
    ({ findings }) => findings[0]?.message,
    String,
  );
  expect(refusal).toContain(message);
});
