/** Deployed learners without federated rounds, each with its own data, on loopback. */
import { mkdirSync, rmSync } from 'node:fs';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { runNode } from '../../../../src/live/service/run-node.ts';
import { NodeProcess } from '../../../end-to-end/node-process.ts';
import { privacy, PrivateProject } from '../../../support/learning/private-project.ts';
import { patients, tableSites, visits } from '../../../support/learning/site-project.ts';
import { freeRange } from '../../../support/ports.ts';

const folderOf = (id: string): string => `net/127.0.0.1/${id}`;
const dataOf = (id: string): string => `${folderOf(id)}/data`;

/** A node in the test's process. */
class NodeHere {
  readonly lines: string[] = [];
  readonly #stopping = new AbortController();
  readonly #ended: Promise<void>;
  #hasEnded = false;
  #wake = (): void => {};

  constructor(config: string, site: string | undefined) {
    const write = (line: string): void => {
      this.lines.push(line);
      this.#wake();
    };
    this.#ended = runNode({
      config,
      flags: { log: 'json', site },
      environment: {},
      signal: this.#stopping.signal,
      write,
    })
      .then(({ how, words }) => `${how}: ${words}`, String)
      .then((words) => {
        this.#hasEnded = true;
        write(words);
      });
    onTestFinished(() => this.stop());
  }

  async says(pattern: RegExp): Promise<void> {
    while (!this.lines.some((line) => pattern.test(line))) {
      if (this.#hasEnded) throw new Error(`the node ended before it said ${pattern}:\n${this.lines.join('\n')}`);
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#ended;
  }
}

class Deployment extends PrivateProject {
  async deploy(words: object): Promise<void> {
    this.write('package.json', '{}');
    const expected = [{ eventually: 'every site has the model' }];
    this.write('study.yaml', JSON.stringify({ name: 'study', ...words, expect: expected }));
    await this.output(`deploy study.yaml --target systemd --out net --port ${await freeRange(16)}`);
  }

  start(id: string, site?: string): NodeHere {
    const node = new NodeHere(this.path(`${folderOf(id)}/node.yaml`), site && this.path(site));
    onTestFailed(() => console.error(id, node.lines.slice(-8)));
    return node;
  }

  /** Runs a node as a process on the folder `site`, and kills it once it has paid for a round. */
  async killInRound(id: string, round: number): Promise<void> {
    const node = new NodeProcess(this.path(folderOf(id)), 'node', ['--log', 'json', '--site', this.path('site')]);
    onTestFailed(() => console.error(id, node.lines.slice(-8), node.rest));
    await node.says(({ message, data }) => message === 'budget-charged' && Number(data?.['round']) >= round);
    await node.signal('SIGKILL');
  }

  verify(id: string): Promise<string> {
    return this.output(`privacy verify ${dataOf(id)}/artifact.json --model ${dataOf(id)}/model.safetensors`);
  }
}

const waitFor = (nodes: readonly NodeHere[], pattern: RegExp) => Promise.all(nodes.map((node) => node.says(pattern)));
const stop = (nodes: readonly NodeHere[]) => Promise.all(nodes.map((node) => node.stop()));
const finished = /the finished model is in/u;

test.for([
  { key: 'asynchronous', role: 'async-worker', servers: ['parameter-server-00'], words: { buffer: 2 } },
  { key: 'gossip-averaging', role: 'gossip-learner', servers: [], words: {} },
])('$key: sites get a private model, and go on without one that cannot take part', async (way) => {
  const { key, role, servers, words } = way;
  const project = new Deployment();
  const [first, second, odd] = [`${role}-00`, `${role}-01`, `${role}-02`];
  // A site that told nobody of its refusal would hold the others up until the test ends.
  const section = {
    ...tableSites,
    dataset: 'sites',
    rounds: 3,
    localSteps: 2,
    privacy,
    siteMetrics: 'local',
    awaitSites: '1h',
    ...words,
  };
  await project.deploy({ nodes: { [role]: 3, ...(servers.length > 0 && { 'parameter-server': 1 }) }, [key]: section });
  expect(await project.output('privacy plan study.yaml')).toContain('the nodes that see its updates included');

  const startSite = (id: string) => project.start(id, id);
  async function train(refusal: RegExp): Promise<void> {
    const nodes = [...servers.map((id) => project.start(id)), startSite(first), startSite(second)];
    const leftOut = startSite(odd);
    await waitFor(nodes, finished);
    await waitFor(nodes.slice(0, 1), refusal);
    await stop([...nodes, leftOut]);
  }
  const spentAt = async (id: string) => JSON.parse(await project.output(`privacy spent ${dataOf(id)} --json`)).site;

  for (const id of [first, second]) {
    project.write(`${id}/rows.csv`, patients(80));
    project.write(`${id}/policy.yaml`, 'epsilonMax: 50');
  }
  project.write(`${odd}/rows.csv`, patients(80).replace('age', 'years'));
  await train(/-02 is left out, because .*age/u);

  for (const id of [...servers, first, second]) {
    expect(await project.verify(id)).toMatch(/the model is its own.*Recomputed from.*This assumes/su);
    expect(project.read(`${dataOf(id)}/metrics.json`)).toContain(`${key}.privacy adds no noise to them`);
  }
  const before = await spentAt(first);
  expect(JSON.parse(project.read(`${dataOf(first)}/artifact.json`)).epsilon).toBeGreaterThanOrEqual(before.spent);
  expect(project.read(`${dataOf(first)}/releases.jsonl`)).toContain('"noise":"dp-sgd"');
  expect(project.read(`${dataOf(odd)}/releases.jsonl`)).not.toContain('update');
  expect(await project.output(`data predict ${dataOf(first)}/model.safetensors ${first}/rows.csv`)).toContain('p(ill)');

  // A second training. The third site has mended its file, but cannot pay for one round.
  project.write(`${odd}/rows.csv`, patients(80));
  project.write(`${odd}/policy.yaml`, 'epsilonMax: 0.01');
  for (const id of [first, second, odd]) await project.output(`privacy reset ${dataOf(id)}`);
  for (const path of servers.flatMap((id) => [`${dataOf(id)}/records.sqlite`, `${dataOf(id)}/journal`])) {
    rmSync(project.path(path), { recursive: true });
  }
  await train(/-02 is left out, because the site's privacy budget for all trainings is spent/u);

  expect((await spentAt(first)).spent).toBeGreaterThan(before.spent);
  expect(JSON.parse(project.read(`${dataOf(first)}/artifact.json`)).budget).toBe(privacy.epsilon);
  expect(await spentAt(odd)).toBeUndefined();
  expect(await project.verify(first)).toContain('the model is its own');
});

test.for([
  {
    key: 'asynchronous',
    role: 'async-worker',
    others: ['parameter-server'],
    words: { buffer: 1, localSteps: 2 },
    policy: 'person: patient',
    unit: 'person',
  },
  {
    key: 'training',
    role: 'worker',
    others: ['bootstrap', 'aggregator', 'client'],
    words: {},
    policy: '{}',
    unit: 'person',
  },
  {
    key: 'training',
    role: 'worker',
    others: ['bootstrap', 'aggregator', 'client'],
    words: {},
    policy: 'person: off',
    unit: 'row',
  },
])('$key: after a kill and a reset in mid-training, all artifacts state what was spent for a $unit', async (way) => {
  const { key, role, others, words, policy, unit } = way;
  const project = new Deployment();
  const patient = key === 'training' && { joinTimeout: 'off', roundTimeout: 'off' };
  const section = {
    ...tableSites,
    dataset: 'sites',
    rounds: 12,
    privacy: { ...privacy, epsilon: 50 },
    ...patient,
    ...words,
  };
  await project.deploy({ nodes: Object.fromEntries([role, ...others].map((name) => [name, 1])), [key]: section });
  const [id, receiver] = [`${role}-00`, `${others.at(-1)}-00`];
  project.write('site/rows.csv', visits(80));
  project.write('site/policy.yaml', policy);

  const nodes = others.map((name) => project.start(`${name}-00`));
  await project.killInRound(id, 3);
  await project.output(`privacy reset ${dataOf(id)}`);
  // What it released for single rows stays in the model.
  project.write('site/policy.yaml', 'person: patient');
  nodes.push(project.start(id, 'site'));
  await waitFor(nodes.slice(-2), finished);

  const { site } = JSON.parse(await project.output(`privacy spent ${dataOf(id)} --json`));
  expect(site.unit).toBe(unit);
  for (const node of [id, receiver]) {
    const read = () => JSON.parse(project.read(`${dataOf(node)}/artifact.json`));
    expect(read().epsilon).toBe(site.spent);
    expect(read().guarantees).toMatchObject([{ unit }]);
    expect(await project.verify(node)).toContain('Recomputed');
  }
  await stop(nodes);
});

test('a swarm trains on enrolled persons, without one who has revoked', async () => {
  const project = new Deployment();
  const peers = ['swarm-peer-00', 'swarm-peer-01'];
  const data = { dataset: 'csv:public.csv', consent: { rows: 'enrolled' } };
  const swarm = { ...data, model: 'softmax', rounds: 2, localSteps: 2, privacy, minGroup: 2, slack: '2m' };
  await project.deploy({ nodes: { 'swarm-peer': 2 }, swarm });
  project.write('net/127.0.0.1/public.csv', project.read('public.csv'));

  await project.consent('ada 007');
  for (const id of peers) {
    mkdirSync(project.path(dataOf(id)), { recursive: true });
    await project.output(`privacy enrol study.yaml ${dataOf(id)} --consent consents.jsonl --rows rows.csv`);
  }
  const folder = dataOf(peers[0]!);
  await project.output(`privacy revoke ada ${folder}`);

  const nodes = peers.map((id) => project.start(id));
  await waitFor(nodes, finished);
  await stop(nodes);

  expect(await project.verify(peers[0]!)).toMatch(/for a person.*Recomputed from its 4 steps.*This assumes/su);
  expect(await project.refusal(`privacy model study.yaml ${folder}`)).toContain('take model.safetensors');

  // A reset keeps the persons, their rows and what they have spent.
  await project.output(`privacy reset ${folder}`);
  const { epsilon } = JSON.parse(project.read(`${folder}/artifact.json`));
  expect(await project.accounts(folder)).toMatchObject({ ada: { spent: 0 }, '007': { spent: epsilon } });
  expect(await project.output(`privacy access 007 study.yaml ${folder}`)).toContain('west');
});

test('over tunnels, a site that pays two budgets around a kill and a reset has both in every artifact', async () => {
  const project = new Deployment();
  const noise = { mechanism: 'dp-sgd', epsilon: 3, noiseMultiplier: 4, samplingRate: '100%' };
  const patient = { joinTimeout: 'off', roundTimeout: 'off' };
  await project.deploy({
    nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 1, 'tunnel-client': 1, 'tunnel-server': 1, gateway: 1 },
    machines: [
      { worker: 0, 'tunnel-client': 0 },
      { client: 0, bootstrap: 0, aggregator: 0, 'tunnel-server': 0 },
    ],
    carry: [{ nodes: 'worker', over: 'tunnels' }],
    training: { ...tableSites, dataset: 'sites', rounds: 9, localEpochs: 1, privacy: noise, ...patient },
  });
  project.write('site/rows.csv', visits(80));
  project.write('site/policy.yaml', 'person: patient\nepsilonMax: 50');
  const folders = [`${dataOf('tunnel-client-00')}/worker-00`, `${dataOf('aggregator-00')}/client-00`];

  const nodes = ['gateway-00', 'aggregator-00'].map((id) => project.start(id));
  await project.killInRound('tunnel-client-00', 2);
  await project.output(`privacy reset ${folders[0]}`);
  nodes.push(project.start('tunnel-client-00', 'site'));
  await waitFor(nodes.slice(1), finished);
  await stop(nodes);

  const { site } = JSON.parse(await project.output(`privacy spent ${folders[0]} --json`));
  expect(site.spent).toBeGreaterThan(noise.epsilon);
  for (const folder of folders) {
    const artifact = JSON.parse(project.read(`${folder}/artifact.json`));
    expect(artifact).toMatchObject({ epsilon: site.spent, guarantees: [{ unit: 'person' }] });
  }
});
