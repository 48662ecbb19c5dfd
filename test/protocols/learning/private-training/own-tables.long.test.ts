/** Simulated trainings on a user's own persons and consents. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { buffered, gossiping } from '../../../support/learning/learner-sites.ts';
import { privacy, PrivateProject } from '../../../support/learning/private-project.ts';

const inRounds = { key: 'training', role: 'worker', servers: { bootstrap: 1, aggregator: 1, client: 1 }, own: {} };
const ways = [inRounds, { key: 'swarm', role: 'swarm-peer', servers: {}, own: {} }, buffered, gossiping];
const tables = [{ rows: 'visits.csv', consents: 'consents.jsonl' }, { rows: 'visits.csv' }];

/** Ada has 50 visits, and Eve gives no consent. */
async function makeProject(): Promise<PrivateProject> {
  const project = new PrivateProject();
  const further = `${'ada,33,71,1.7,north,low\n'.repeat(48)}eve,50,70,1.6,south,high\n`;
  project.write('visits.csv', project.read('rows.csv') + further);
  await project.consent('ada 007');
  return project;
}

function scenarioOf({ key, role, servers, own }: (typeof ways)[number], given: object[] = tables) {
  const deletion = { name: 'privacy.revoke', input: { subject: 'ada', delete: true } };
  const section = { dataset: 'csv:public.csv', model: 'softmax', rounds: 5, privacy: { ...privacy, epsilon: 500 } };
  return {
    name: 'rehearsal',
    nodes: { ...servers, [role]: 2 },
    [key]: { ...section, consent: { tables: given }, ...own },
    network: { latency: '100ms' },
    operate: [{ at: { observe: 'rows-opened', occurrence: 4 }, node: `${role}-00`, ...deletion }],
    expect: [{ sometimes: 'rows-deleted' }],
  };
}

test.each(ways)('$key trains on those who consent, until one is erased by name', async (way) => {
  const { findings, observations } = await runScenario(scenarioOf(way), { folder: (await makeProject()).folder });
  expect(findings).toEqual([]);
  const openedAt = (index: number) =>
    observations.filter(({ kind, node }) => kind === 'rows-opened' && node === `${way.role}-0${index}`);
  const openings = [openedAt(0)[0]!, openedAt(0).at(-1)!, openedAt(1).at(-1)!];
  expect(openings.map(({ data }) => data['persons'])).toEqual([[0, 1], [1], [0, 1, 2]]);
});

test('an update weighs as much as its worker has persons, however many visits they have', async () => {
  const { observations } = await runScenario(scenarioOf(inRounds), { folder: (await makeProject()).folder });
  const weights = observations.filter(({ kind }) => kind === 'update-counted').map(({ data }) => data['samples']);
  expect(new Set(weights)).toEqual(new Set([1, 2, 3]));
});

test.each([inRounds, buffered])('$key tells of persons left out, and of a withdrawal without effect', async (way) => {
  const project = await makeProject();
  const scenario = scenarioOf(way);
  const mistyped = { ...scenario.operate[0], node: `${way.role}-01`, input: { subject: 'adda' } };
  project.write('told.yaml', JSON.stringify({ ...scenario, operate: [...scenario.operate, mistyped] }));
  const { stderr } = await project.orrery('run told.yaml --out run');
  expect(stderr).toContain('visits.csv: 2 of 3 persons consent.');
  expect(stderr.match(/\S+(?= had no effect: no such person)/gu)).toEqual([mistyped.node]);
});

test('the withdrawal is hunted, a run replays, and no deployment takes the tables', async () => {
  const project = await makeProject();
  const chaos = { until: '2s', strikes: '1..2', lasting: '50ms..1s', atOnce: { worker: 1 }, kinds: ['kill'] };
  project.write('hunted.yaml', JSON.stringify({ ...scenarioOf(inRounds), chaos }));
  await project.output('hunt hunted.yaml --seeds 1..2 --jobs 1');
  project.write('plain.yaml', JSON.stringify(scenarioOf(inRounds)));
  await project.output('run plain.yaml --out run');
  await project.output('replay run');
  expect(project.read('run/artifact.json')).toContain('dealt from tables that the scenario names');
  expect(await project.refusal('deploy plain.yaml --target systemd --out net')).toContain('enrolled');
});

test.each([
  [[], 'worker-01: it has no table'],
  [[{ rows: 'lost.csv' }], 'lost.csv'],
  [[{ rows: 'public.csv' }], 'there is no column "subject"'],
  [[{ rows: 'unnamed.csv' }], 'unnamed.csv:3'],
  [[{ rows: 'unnamed.csv', consents: 'consents.jsonl' }], 'or remove the row'],
  [[{ rows: 'rows.csv', consents: 'changed.jsonl' }], 'changed.jsonl: manifest 2 does not match'],
])('the second table %j is refused', async (second, words) => {
  const project = await makeProject();
  project.write('unnamed.csv', project.read('rows.csv').replace('007', ''));
  project.write('changed.jsonl', project.read('consents.jsonl').replace('"007"', '"eve"'));
  project.write('bad.yaml', JSON.stringify(scenarioOf(inRounds, [tables[0]!, ...second])));
  const { stdout, stderr } = await project.orrery('run bad.yaml --out run');
  expect(stdout + stderr).toContain(words);
});

test('under dp-fedavg, a training that diverges on the rows of persons counts as an update of zero', async () => {
  const scenario = scenarioOf(inRounds);
  const training = {
    dataset: 'csv:public.csv',
    model: 'softmax',
    rounds: 2,
    rate: 1_000,
    localEpochs: 5,
    privacy: { mechanism: 'dp-fedavg', epsilon: 500, noiseMultiplier: 2 },
    consent: { tables: [tables[1], tables[1], tables[1]] },
  };
  const { observations, findings } = await runScenario(
    { name: 'diverging', nodes: { ...scenario.nodes, worker: 3 }, training, expect: [{ sometimes: 'round-closed' }] },
    { folder: (await makeProject()).folder },
  );
  const count = (wanted: string): number => observations.filter(({ kind }) => kind === wanted).length;
  expect(count('failure-hidden')).toBe(6);
  expect(findings).toMatchObject([{ message: expect.stringContaining('no worker contributed') }]);
  expect([count('update-masked'), count('round-closed'), count('training-stopped')]).toEqual([6, 2, 0]);
});
