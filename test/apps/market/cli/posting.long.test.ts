/** `orrery market post`, `cancel` and `model` against processes on loopback. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { version } from '../../../../src/platform/version.ts';
import { decodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { hasModule } from '../../../support/learning/hospital-project.ts';
import { python } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { DeployedChain } from '../../chain/cli/deployed-chain.ts';
import { command } from '../../chain/cli/served-ledger.ts';

const table = join(repositoryRoot, 'scenarios/data/fruit.csv');
const nodes = ['validator-00', 'requester-00', 'provider-00', 'auditor-00', 'auditor-01'];
/** No deadline passes, however slow the machine is. */
const patient = Object.fromEntries(
  ['draft', 'offer', 'lease', 'beacon', 'move', 'review'].map((name) => [`${name}Blocks`, 10_000]),
);

const scenario = {
  name: 'posting',
  nodes: { validator: 1, requester: 1, provider: 1, auditor: 2 },
  simplex: { steadyBlocks: true, emptyBlockAfter: '400ms' },
  ledger: { market: { ...patient, rules: 2, beaconMembers: 2, sweepBlocks: 2, probationLeases: 0 } },
  market: { jobs: 0 },
  requesters: { tuning: 'scaled' },
  expect: [{ sometimes: 'member-joined' }],
};

const byNumPy = `
w = model.weights
hidden = np.tanh(model.encode(table) @ w["0.weight"].T + w["0.bias"])
found = model.decode(hidden @ w["2.weight"].T + w["2.bias"])`;

const byPyTorch = (module: string): string => `
from torch import nn
from safetensors.torch import load_file
net = ${module}
net.load_state_dict(load_file(file))
assert model.predict(net, table) == found`;

/** PyTorch has to agree where it is installed. */
function accuracyInPython(file: string, module: string): number {
  const program = `import csv, sys, numpy as np
from orrery_trainer import TrainedModel
file, table = sys.argv[1:]
model = TrainedModel(file)${byNumPy}${hasModule('torch') && hasModule('safetensors') ? byPyTorch(module) : ''}
print(np.mean([row["kind"] == kind for row, kind in zip(csv.DictReader(open(table)), found)]))`;
  return Number(execFileSync(python, ['-B', '-c', program, file, table], { cwd: join(repositoryRoot, 'sdk/python') }));
}

const marketOf =
  (network: DeployedChain) =>
  (...words: readonly string[]) =>
    command(['market', ...words, '--json', '--net', network.folder]);

async function postContract(network: DeployedChain): Promise<void> {
  const market = marketOf(network);
  const batches = network.file('batches.txt');
  const state = network.file('state.ovt');
  writeFileSync(batches, 'i8:[[3,1],[1,4]]; [[0],[1]]\r\n');
  const contract = [join(repositoryRoot, 'examples/contracts/perceptron.asm'), '--state', 'i16:[[0,0],[0,0]]'];
  const posted = await market('post', ...contract, '--batches', batches, '--steps', '2', '--name', 'own');
  expect(posted.exitCode, posted.words).toBe(0);
  const fetched = await market('model', 'own', '--out', network.file('own.safetensors'), '--state', state);
  expect(fetched.exitCode, fetched.words).toBe(0);
  expect(readFileSync(network.file('own.safetensors'), 'latin1')).toContain(`"orrery.version":"${version()}"`);
  expect([...decodeTensors(new Uint8Array(readFileSync(state)))![0]!.values]).toEqual([2, -2, -3, 3]);
}

async function postShards(network: DeployedChain): Promise<void> {
  const market = marketOf(network);
  const post = ['post', table, '--label', 'kind', '--layers', '8', '--providers', '2'];
  const posted = await market(...post, '--rounds', '2', '--name', 'shards');
  const { json, words } = await market('model', 'shards', '--out', network.file('shards.safetensors'));
  expect(json, words).toMatchObject({ job: posted.json['job'], status: 'settled', verified: { against: 'node' } });
  expect(json['accuracy']).toBeGreaterThan(0.9);
  const result = JSON.parse(readFileSync(network.file('shards.metrics.json'), 'utf8'));
  expect(result).toMatchObject({ hasMoved: true, evaluation: { accuracy: json['accuracy'] } });
  // On a busy machine the requester may miss a lease, and must then say so.
  const [{ site, share } = { site: 'provider-00', share: 0 }] = result.sites;
  expect([site, result.note.includes('cannot tell who trained')]).toEqual(['provider-00', share < 1]);
  expect((await market('jobs')).json['jobs']).toHaveLength(4);
  expect((await market('jobs', 'shards')).json['pieces']).toHaveLength(4);

  await market(...post, '--rounds', '8', '--name', 'stopped');
  expect((await market('cancel', 'stopped')).json).toMatchObject({ status: 'cancelled' });
  const unfinished = await market('model', 'stopped', '--unfinished', '--out', network.file('stopped.safetensors'));
  expect(unfinished.json, unfinished.words).toMatchObject({ verified: { against: 'node' } });
}

async function cancelJob(network: DeployedChain): Promise<void> {
  const market = marketOf(network);
  const cheap = ['post', table, '--label', 'kind', '--steps', '3', '--reward', '3', '--name', 'cheap'];
  expect(await market(...cheap)).toMatchObject({ exitCode: 20, json: { reason: 'priceTooLow' } });
  expect((await market(...cheap, '--queue')).json).toMatchObject({ status: 'funded' });
  expect((await market('cancel', 'cheap')).json).toMatchObject({ status: 'cancelled', spent: '0' });
  expect((await market('model', 'cheap', '--out', network.file('none'))).json).toMatchObject({ reason: 'notSettled' });
}

test.skipIf(!hasModule('numpy'))('a posted table becomes a proved model that predicts (needs NumPy)', async () => {
  const network = new DeployedChain();
  const market = marketOf(network);
  const file = network.file('model.safetensors');
  const source = join(temporaryFolder(), 'posting.yaml');
  writeFileSync(source, JSON.stringify(scenario));
  await network.chain('init', source);
  await network.deploy();
  network.start(...nodes);
  const untilStarts = (count: number) =>
    network.until(
      ['status'],
      () => network.observed('requester-00').filter(({ kind }) => kind === 'checkpoint-restored').length === count,
    );
  let module = '';
  try {
    await untilStarts(1);
    const post = ['post', table, '--label', 'kind', '--layers', 'dense 8, tanh, dense 3', '--queue'];
    const posted = await market(...post);
    expect(posted.json, posted.words).toMatchObject({ isNew: true });
    const job = String(posted.json['job']);
    const first = await market('model', job.slice(0, 8), '--out', file);
    await postContract(network);
    await cancelJob(network);
    await postShards(network);
    await network.kill('requester-00');
    network.start('requester-00');
    await untilStarts(2);
    expect((await market(...post)).json).toMatchObject({ isNew: false, job, status: 'settled' });
    const { json, words } = await market('model', job, '--out', file);
    expect(json, words).toMatchObject({ model: first.json['model'], verified: { against: 'node' } });
    expect(await market('model', 'own', '--out', file)).toMatchObject({ exitCode: 2 });
    expect(json['result']).toMatchObject(Object(first.json['result']));
    module = String(json['module']);
  } finally {
    await network.kill(...nodes);
  }
  expect(accuracyInPython(file, module)).toBeGreaterThan(0.95);
});
