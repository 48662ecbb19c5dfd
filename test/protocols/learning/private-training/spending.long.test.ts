/** The artifact of each node against the charges that a run observes, through kills, lost frames, resets and carriers. */
import { describe, expect, test, vi } from 'vitest';
import { asyncWorker } from '../../../../src/actors/asynchronous/worker.ts';
import { worker } from '../../../../src/actors/learning/worker.ts';
import { gossipLearner } from '../../../../src/actors/swarm/gossip-learner.ts';
import { swarmPeer } from '../../../../src/actors/swarm/peer.ts';
import type { RoleDefinition } from '../../../../src/authoring/actors/define.ts';
import type { ActContext } from '../../../../src/crypto/acts.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { Artifact } from '../../../../src/protocols/learning/private-training/artifact.ts';
import { resetSiteAccount } from '../../../../src/protocols/learning/private-training/site-budget.ts';
import { spendingOf } from '../../../../src/protocols/learning/private-training/spending.ts';
import {
  countSpending,
  markCountAsReset,
  stepCountHandle,
  type StepCount,
} from '../../../../src/protocols/learning/private-training/step-count.ts';
import { epsilonOf } from '../../../../src/protocols/personal-data/budget.ts';
import { Disk } from '../../../../src/simulator/node/storage.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import courier from '../../../support/carriage/courier.ts';
import { SiteProject, tableSites, visits } from '../../../support/learning/site-project.ts';

const local = { localSteps: 1, awaitSites: '40s' };
const inRounds = { key: 'training', role: worker, servers: { bootstrap: 1, aggregator: 3, client: 1 } };
const ways = [
  { name: 'rounds', ...inRounds, own: { quorum: '100%', localEpochs: 1 } },
  { name: 'masked rounds', ...inRounds, own: { localEpochs: 1, secureAggregation: {} } },
  {
    name: 'FedBuff',
    key: 'asynchronous',
    role: asyncWorker,
    servers: { 'parameter-server': 1 },
    own: { ...local, buffer: 3 },
  },
  { name: 'gossip', key: 'gossip-averaging', role: gossipLearner, servers: {}, own: { ...local, wait: '30s' } },
  { name: 'a swarm', key: 'swarm', role: swarmPeer, servers: {}, own: { localSteps: 1, minGroup: 3 } },
];
type Way = Omit<(typeof ways)[number], 'servers' | 'own'> & { servers: object; own: object };

const charge = { noiseMultiplier: 4, samplingRate: 1, steps: 1 };
const costOf = (steps: number): number => epsilonOf([{ ...charge, steps }], 1e-5);
/** The budget lasts for the five rounds and three repeated ones. */
const privacy = { mechanism: 'dp-sgd', epsilon: costOf(8) + 0.01, noiseMultiplier: 4, delta: 1e-5, clip: 1 };

/** `kills` strike the site that makes the charge with that number. With `isReset`, each restart follows a reset. */
type Story = {
  seed: number;
  kills: number[];
  isReset: boolean;
  losesFrames: boolean;
  isCarried: boolean;
  hasRowSite: boolean;
};

/** A site reads its count once at each start. This one first changes its vault as `orrery privacy reset` does. */
function resettingAtStart(role: RoleDefinition, reset: (vault: ActContext) => unknown): RoleDefinition {
  function run(count: StepCount, vault: ActContext) {
    if (count.steps === 0 && !count.isFinished) for (const change of [reset, resetSiteAccount]) change(vault);
    return countSpending.run(count, vault);
  }
  return { ...role, acts: role.acts!.map((act) => (act === countSpending ? { ...act, run } : act)) };
}

/** A reset also removes the records. */
function hideRecords() {
  const { recover } = Disk.prototype;
  return vi.spyOn(Disk.prototype, 'recover').mockImplementation(function (this: Disk, ...given) {
    return { ...recover.apply(this, given), records: {} };
  });
}

function scenarioOf({ key, role, servers, own }: Way, { kills, losesFrames, isCarried }: Story) {
  const faults: object[] = kills.map((occurrence) => ({
    id: `kill-${occurrence}`,
    at: { observe: 'budget-charged', occurrence },
    kill: 'observer',
    restart: '200ms',
  }));
  if (losesFrames) faults.push({ id: 'loss', at: '0s', link: { from: 'all', to: 'all', break: '2%' }, for: '5s' });
  const roles = Object.entries({ ...servers, [role.name]: 3 });
  const members = roles.flatMap(([name, count]) => Array.from({ length: count }, (_, index) => ({ [name]: index })));
  const carriage = {
    machines: members.map((member, index) => ({ ...member, courier: index })),
    carry: [{ nodes: role.name, over: 'couriers' }],
  };
  const noise = { privacy: { ...privacy, samplingRate: '100%' }, siteMetrics: 'local' };
  return {
    name: 'spending',
    nodes: { ...Object.fromEntries(roles), ...(isCarried && { courier: members.length }) },
    [key]: { dataset: 'sites', ...tableSites, rounds: 5, ...noise, ...own },
    ...(isCarried && carriage),
    network: { latency: '20ms' },
    limits: { virtualTime: '2m' },
    faults,
    expect: [{ sometimes: 'model-received' }],
  };
}

/** The artifact that a deployed node writes at `model-received`. */
function makeArtifact({ role, own }: Way, data: ValueMap): Artifact {
  const { artifact, delivery } = role.protocols.find(({ outcome }) => outcome?.delivery)!.outcome!;
  const learners = { learners: { role: role.name, count: 3 }, ...own };
  const origin = { dataset: 'sites', model: { name: 'softmax' }, seed: 1, start: null, train: null };
  const section = { ...origin, ...learners, privacy: { ...privacy, ...charge } };
  const counts = { round: Number(data['round']), mostOfOneNode: delivery!.roundsBegun(data, section) };
  const run = { job: 'job', modelDigest: '0'.repeat(64), isSimulated: false, atUs: 0 };
  return artifact!.make(section, { ...run, ...counts, spent: spendingOf(data) }).document as Artifact;
}

async function expectHonestArtifacts(way: Way, story: Story, reset: (vault: ActContext) => unknown = markCountAsReset) {
  const project = new SiteProject(tableSites, [80, 80, 80].map(visits));
  if (story.hasRowSite) project.write('sites/site-2/policy.yaml', 'person: off');
  const roles = [courier, story.isReset ? resettingAtStart(way.role, reset) : way.role];
  const hiding = story.isReset ? hideRecords() : undefined;
  const { observations, findings } = await runScenario(scenarioOf(way, story), {
    folder: project.folder,
    roles,
    seed: story.seed,
  }).finally(() => hiding?.mockRestore());

  const charges = observations.filter(({ kind }) => kind === 'budget-charged');
  const most = Math.max(...Array.from(Map.groupBy(charges, ({ node }) => node).values(), ({ length }) => length));
  const received = observations.filter(({ kind }) => kind === 'model-received');
  expect(received.length, JSON.stringify(findings)).toBeGreaterThanOrEqual(2);
  for (const { node, data } of received) {
    const { epsilon, rounds, guarantees } = makeArtifact(way, data);
    expect(epsilon, `ε of ${node} in ${way.name}`).toBeGreaterThanOrEqual(costOf(most));
    expect(rounds).toBeLessThanOrEqual(Math.max(most, 5) + 1);
    expect(guarantees).toMatchObject([{ unit: story.hasRowSite ? 'row' : 'person' }]);
  }
}

const quiet: Story = { seed: 1, kills: [], isReset: true, losesFrames: false, isCarried: false, hasRowSite: false };

/**
 * The stories are fixed: a drawn one could charge a site after its last update, which other nodes cannot know. With
 * secure aggregation, a kill in the first round may leave no model, so those ways use `laterKills`.
 */
const stories = [
  { ...quiet, seed: 76, kills: [2, 5, 1], laterKills: [8, 4, 11] },
  { ...quiet, seed: 734, kills: [8, 11], laterKills: [8, 11], hasRowSite: true },
  { ...quiet, seed: 991, kills: [3, 8], laterKills: [6, 5], isReset: false, losesFrames: true },
  { ...quiet, seed: 600, kills: [2, 1], laterKills: [5, 10], isReset: false, isCarried: true },
  { ...quiet, seed: 693, kills: [8, 2], laterKills: [8, 5], losesFrames: true, isCarried: true, hasRowSite: true },
];

describe.each(ways)('$name', (way) => {
  test.each(stories)('no artifact states less than a site has paid (seed $seed)', ({ laterKills, ...story }) =>
    expectHonestArtifacts(way, 'secureAggregation' in way.own ? { ...story, kills: laterKills } : story),
  );
});

test('a reset that forgets the count is found', async () => {
  const story = { ...quiet, kills: [7] };
  await expectHonestArtifacts(ways[0]!, story);
  await expect(expectHonestArtifacts(ways[0]!, story, (vault) => vault.forget(stepCountHandle))).rejects.toThrow(
    'ε of',
  );
});

const [gossip, swarm] = [ways[3]!, { ...ways[4]!, own: { localSteps: 1, minGroup: 2, linger: '5s' } }];

test.each([
  { ...gossip, other: 'has finished too', isAway: false },
  { ...gossip, other: 'returns in an early round', isAway: true },
  { ...swarm, other: 'returns in an early round', isAway: true },
])('in $name, a peer that finishes and is reset counts on with one that $other', async ({ isAway, ...way }) => {
  const other = `${way.role.name}-02`;
  // A gossiping site needs a moment to store that it has finished. A swarm's peer has exited by then.
  const at = { observe: 'model-received', ...(way.role === gossipLearner && { after: '20ms' }) };
  const faults = [
    { id: 'reset', at, kill: 'observer', restart: isAway ? '8m' : '200ms' },
    ...(isAway ? [{ id: 'away', at: { observe: 'budget-charged', occurrence: 8 }, pause: other, for: '10m' }] : []),
  ];
  const scenario = { ...scenarioOf(way, quiet), faults, limits: { virtualTime: '30m' } };
  const { folder } = new SiteProject(tableSites, [80, 80, 80].map(visits));
  const hiding = hideRecords();
  const roles = [resettingAtStart(way.role, markCountAsReset)];
  const { observations } = await runScenario(scenario, { folder, roles }).finally(() => hiding.mockRestore());

  const peer = observations.find(({ kind }) => kind === 'model-received')!.node;
  const { 'budget-charged': charges = [], 'model-received': models = [] } = Object.groupBy(
    observations.filter(({ node }) => node === peer),
    ({ kind }) => kind,
  );
  expect(models).toHaveLength(2);
  expect(charges.length).toBeGreaterThan(5);
  expect(makeArtifact(way, models[1]!.data).epsilon).toBe(costOf(charges.length));
});
