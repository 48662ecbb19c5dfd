/** A deployed node needs only the files and programs of its own role. */
import { cpSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { nodeEnvironment } from '../../src/live/service/configuration/node-environment.ts';
import { ProgramProcess } from '../../src/platform/subprocesses/program-process.ts';
import { modelProject } from '../support/inference/model-project.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { freeRange } from '../support/ports.ts';
import { Project, scenarioOf } from './project.ts';

const data = { dataset: 'csv:table.csv', model: 'softmax' };
const onChain = { expect: [{ sometimes: 'block-finalized' }] };

it.each([
  ['training', ['aggregator'], { nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }, training: data }],
  [
    'a market',
    ['requester'],
    {
      ...onChain,
      nodes: { validator: 1, requester: 1, provider: 1, auditor: 2 },
      ledger: { market: {} },
      market: { kind: 'softmax', steps: 8 },
      requesters: { dataset: data.dataset, batch: 8 },
    },
  ],
  [
    'training on a chain',
    ['sponsor', 'contributor'],
    {
      ...onChain,
      nodes: { validator: 1, sponsor: 1, contributor: 1, 'light-client': 1 },
      chainTraining: data,
    },
  ],
])('in %s only %j need the data', async (_, readers, words) => {
  const project = new Project(new TrainerProject().folder);
  project.write('small.yaml', scenarioOf(words));
  if ('validator' in words.nodes) {
    await project.run('chain init small.yaml --net net');
    project.write('small.yaml', project.read('net/chain.yaml'));
  }
  expect(await project.deploy('systemd')).toContain(`Only for every ${readers.toSorted().join(', every ')}:`);
  for (const role of Object.keys(words.nodes)) {
    const loaded = await project.load(`${role}-00`);
    const blobsOrRefusal = typeof loaded === 'string' ? loaded : loaded.network.shared.save();
    const refusal = expect.stringContaining('needs the data file table.csv');
    expect(blobsOrRefusal, role).toEqual(readers.includes(role) ? refusal : []);
  }
});

async function configOf(project: Project, id: string): Promise<unknown> {
  const loaded = await project.load(id);
  if (typeof loaded === 'string') throw new Error(loaded);
  return loaded.specification.config;
}

it('only the holder of a language model needs it, and the others are configured as with it', async () => {
  const project = new Project(modelProject());
  project.write('small.yaml', project.read('shared.yaml'));
  await project.deploy('systemd');
  cpSync(project.path('own-model'), project.path('away'), { recursive: true });
  project.remove('own-model');
  const others = (): Promise<unknown[]> =>
    Promise.all(['inference-client-00', 'layer-server-00'].map((id) => configOf(project, id)));
  const fromSummary = await others();
  expect(await project.load('layer-server-01')).toContain('there is no such folder');
  cpSync(project.path('away'), project.path('net/127.0.0.1/own-model'), { recursive: true });
  project.remove('net/127.0.0.1/summary.cbor');
  expect(await others()).toEqual(fromSummary);
});

it('a summary gives way to newer data, and is not used for another scenario', async () => {
  const project = new Project(new TrainerProject().folder);
  project.write('small.yaml', scenarioOf({ training: data }));
  await project.deploy('systemd');
  const fromSummary = await configOf(project, 'worker-00');
  project.write('net/127.0.0.1/table.csv', `${project.read('table.csv')}\n1,1,a`);
  expect(await configOf(project, 'worker-00')).not.toEqual(fromSummary);
  expect(await project.load('aggregator-00')).toMatchObject({
    notes: expect.arrayContaining([expect.stringMatching(/^warning: table\.csv has changed since/u)]),
  });
  project.remove('net/127.0.0.1/table.csv');
  project.edit('net/127.0.0.1/scenario.yaml', 'softmax', 'mlp');
  expect(await project.load('worker-00')).toContain('is of another scenario or other code: repeat orrery deploy');
  project.write('net/127.0.0.1/summary.cbor', 'torn');
  expect(await project.load('worker-00')).toContain('is damaged: repeat orrery deploy');
});

it('a client and a bootstrap start no trainer, even beside the data', async () => {
  const trainer = new TrainerProject();
  const project = new Project(trainer.folder);
  await project.deploy('systemd');
  project.write('net/127.0.0.1/table.csv', project.read('table.csv'));
  project.remove('starts.txt');
  for (const id of ['client-00', 'bootstrap-00']) expect(await project.load(id)).toMatchObject({ program: undefined });
  expect(trainer.starts()).toEqual([]);
});

it('a training with a trainer finishes when only the aggregator has the data', async () => {
  const project = new Project(new TrainerProject({ joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' }).folder);
  await project.deploy('systemd', `--set nodes.worker=1 --port ${await freeRange(8)}`);
  cpSync(project.path('net/127.0.0.1'), project.path('centre'), { recursive: true });
  project.write('centre/table.csv', project.read('table.csv'));
  project.remove('table.csv');
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const nodes = ['centre/aggregator', 'net/127.0.0.1/bootstrap', 'net/127.0.0.1/worker', 'net/127.0.0.1/client'].map(
    (node) => project.orrery(`node --config ${node}-00/node.yaml --control off --log text`, stop.signal),
  );
  const client = await nodes.at(-1);
  stop.abort();
  await Promise.all(nodes);
  expect(client).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('client-finished rounds=2') });
});

it("a trainer inherits the user's variables, but neither the allocator's nor Orrery's secrets", async () => {
  const ofAllocator = Object.keys(nodeEnvironment).filter((name) => name.startsWith('MALLOC_'));
  const withheld = [...ofAllocator, 'ORRERY_QUEUE', 'ORRERY_NODE_PROXY', 'ORRERY_VAULT_PASSPHRASE'];
  const inherited = ['CUDA_VISIBLE_DEVICES', 'GLIBC_TUNABLES', 'HF_TOKEN', 'ORRERY_NODE_ID'];
  for (const name of [...withheld, ...inherited]) vi.stubEnv(name, '4096');
  const project = new Project();
  const trainer = new ProgramProcess('env | grep =4096$ > seen', project.folder);
  vi.unstubAllEnvs();
  await trainer.call({ head: {}, body: [] }, { timeoutMs: 60_000 });
  expect(project.read('seen').match(/^\w+/gmu)!.sort()).toEqual(inherited);
});
