/** A stranger joins a live market as an owner of data. */
import { once } from 'node:events';
import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import type { Call } from '../../../../src/apps/chain/cli/flags.ts';
import { sendTransaction } from '../../../../src/apps/chain/cli/sending.ts';
import { marketView } from '../../../../src/apps/market/cli/chain/market.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { dataLeaseKey } from '../../../../src/protocols/market/data-leases/entries.ts';
import { startOrrery } from '../../../end-to-end/orrery-process.ts';
import { patiently } from '../../../support/patience.ts';
import { freeRange } from '../../../support/ports.ts';
import { needs, python } from '../../../support/python.ts';
import { filesWith } from '../../../support/values/secret-search.ts';
import { DeployedChain } from '../../chain/cli/deployed-chain.ts';
import { command, readJson, type Json } from '../../chain/cli/served-ledger.ts';
import { clinicFiles } from './clinic-files.ts';

const slowly = ['--timeout', '400'];
/** No deadline of a dispute passes, and stake returns soon. */
const deadlines = ['beaconBlocks=5000', 'moveBlocks=5000', 'leaveBlocks=4'].flatMap((one) => [
  '--set',
  `ledger.market.${one}`,
]);
const terms = ['--price', '100', '--rounds-min', '2', '--turn-blocks', '5000'];

async function succeeds(...words: readonly string[]): Promise<Json> {
  const said = await command(words);
  expect(said.exitCode, `${words.join(' ')}\n${said.words}`).toBe(0);
  return said.json;
}

async function joins(folder: string, ...words: readonly string[]) {
  const environment = { PYTHONPATH: resolve('sdk/python') };
  const child = startOrrery(['market', 'join', ...words, '--net', 'clinic', ...slowly], { folder, environment });
  let said = '';
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (text) => (said += text));
  async function says(text: string): Promise<void> {
    await vi.waitUntil(() => said.includes(text) || child.exitCode !== null, patiently);
    expect(said).toContain(text);
  }
  await says('Following');
  return { says, kill: () => (child.kill('SIGKILL'), once(child, 'exit')) };
}

async function marketWith({ folder, file }: ReturnType<typeof clinicFiles>, ...installed: readonly string[]) {
  const network = new DeployedChain();
  await succeeds('chain', 'init', '--market', '--validators', '1', '--net', network.folder, ...deadlines);
  await network.deploy('--port', `${await freeRange(12)}`);
  network.start('validator-00', 'requester-00');
  const [address] = parse(readFileSync(network.file('127.0.0.1', 'validator-00', 'node.yaml'), 'utf8')).announce;
  const joining = [network.file('genesis.json'), address, '--as', 'owner'];
  const owner = await joins(folder, ...joining, ...installed);
  const atFounder = ['--net', network.folder, '--json', ...slowly];
  return {
    network,
    joining,
    owner,
    fund: () =>
      succeeds('chain', 'transfer', file('clinic/wallets/owner.wallet'), '1000', '--from', 'founder', ...atFounder),
    offer: (...words: readonly string[]) =>
      command(['market', 'offer', 'vitals', ...words, '--net', file('clinic'), '--json', ...slowly]),
    lease: async (...words: readonly string[]) =>
      String((await succeeds('market', 'lease', 'vitals', ...words, ...atFounder))['lease']),
    model: (lease: string) => command(['market', 'model', lease, '--out', file(lease), ...atFounder]),
  };
}

/** A high pulse must raise the score of `ill` above that of `well`. */
function expectLearned(folder: string): void {
  const { tensors } = readSafetensors(readFileSync(join(folder, 'model.safetensors')));
  const [well, ill] = tensors.find(({ name }) => name === 'weight')!.values;
  expect(ill! - well!).toBeGreaterThan(1);
  expect(readJson(join(folder, 'artifact.json'))).toMatchObject({ private: true, budget: 2 });
}

test('an owner trains its own model through a kill, follows a revocation, and leaks no person', async () => {
  // So many persons take two calls.
  const files = clinicFiles(4_200);
  const { file, folder, flags } = files;
  copyFileSync('examples/own-model/linear-svm.ts', file('svm.ts'));
  const { network, joining, owner, fund, offer, lease, model } = await marketWith(files, '--model', 'svm.ts');
  expect((await offer(...flags, ...terms)).words).toContain('send tokens for fees');
  await fund();
  expect((await offer()).json).toMatchObject({ status: 'offered', persons: 4_200 });

  const first = await lease('--model', 'svm', '--rounds', '3');
  await owner.says('Trained round 1');
  await owner.kill();
  const again = await joins(folder);
  expect(await model(first)).toMatchObject({ exitCode: 0 });
  expectLearned(file(first));
  await succeeds('privacy', 'verify', file(first), '--checkpoint', network.file('genesis.json'));

  const second = await lease('--rounds', '1000');
  await succeeds('privacy', 'revoke', 'the-patient-0', file('clinic/data'));
  expect((await model(second)).words).toContain('revoked');
  expect((await offer()).json).toMatchObject({ persons: 4_199, excluded: { revoked: 1 } });
  expect((await command(['privacy', 'spent', file('clinic/data')])).out).toMatch(/the-patient-0 .*revoked/u);

  await succeeds('backup', file('clinic'), '--out', file('backup'));
  await again.kill();
  expect((await command(['privacy', 'access', 'the-patient-1', file('clinic/data')])).out).toContain('"pulse": 61');
  for (const place of [file('clinic/data/journal'), file('backup'), file(first), network.folder]) {
    expect(filesWith(place, Buffer.from('the-patient-'))).toEqual([]);
  }
  rmSync(file('clinic'), { recursive: true });
  await succeeds('restore', file('backup'), file('clinic'));
  const restored = await joins(folder);
  expect((await offer(...flags)).json).toMatchObject({ reason: 'restored' });
  expect((await offer('--withdraw')).json).toMatchObject({ status: 'withdrawn', persons: 0 });

  await restored.kill();
  renameSync(file('clinic'), file('former'));
  await joins(folder, ...joining, '--wallet', file('former/wallets/owner.wallet'));
  expect((await offer(...flags, ...terms)).json).toMatchObject({ status: 'offered', persons: 4_200 });
  expect(await model(await lease('--rounds', '2'))).toMatchObject({ exitCode: 0 });
});

/** No command disputes, so the liar signs with the requester's wallet. It fails unless a round is delivered. */
async function disputeFalsely({ folder }: DeployedChain, lease: string): Promise<void> {
  const terminal = {
    words: () => {},
    nowMs: () => performance.now(),
    environment: {},
    interrupted: new AbortController().signal,
  };
  const flags = { net: folder, from: 'requester-00', timeout: '400', wait: true };

  await sendTransaction({ terminal, flags, views: [marketView] } as unknown as Call, async (_, reader) => {
    const { entry } = await reader.need(dataLeaseKey(lease));
    return { type: 'market', call: { type: 'dispute-round', lease, round: entry.done + 1 } };
  });
}

test('an owner stakes, earns reputation, wins a false dispute, and takes all its stake back', async () => {
  const files = clinicFiles(50);
  const { network, fund, offer, lease } = await marketWith(files);
  const seen = (kind: string) => network.observed('validator-00').filter((one) => one.kind === kind);
  const until = (kind: string, count: number) => network.until(['status'], () => seen(kind).length >= count);
  network.start('auditor-00', 'auditor-01');
  await fund();
  expect((await offer(...files.flags, ...terms)).json).toMatchObject({ status: 'offered', stake: '400' });
  await until('member-joined', 2);

  const id = await lease('--rounds', '200');
  await until('data-round-paid', 1);
  await network.kill('requester-00');
  await vi.waitFor(() => disputeFalsely(network, id), patiently);
  await until('data-dispute-resolved', 1);
  expect(seen('data-dispute-resolved')).toMatchObject([{ data: { verdict: 'available' } }]);

  network.start('requester-00');
  await until('data-round-paid', Number(seen('data-dispute-resolved')[0]!.data['round']));
  await succeeds('market', 'cancel', id, '--net', network.folder, ...slowly);
  const product = await succeeds('market', 'jobs', 'vitals', '--net', network.folder, '--json');
  expect(product['stake']).toBe('400');
  expect(product['reputation']).toBeGreaterThan(0);

  expect(await succeeds('market', 'leave', '--net', files.file('clinic'), '--json')).toMatchObject({ returned: '400' });
  expect((await offer()).json).toMatchObject({ status: 'offered', stake: '400' });
});

test("an owner's PyTorch trainer trains and scores a lease under its policy (needs Opacus)", async (context) => {
  needs(context, 'opacus');
  const script =
    'from orrery_trainer import serve_torch\nfrom torch import nn\nserve_torch(lambda job: nn.Linear(1, 2))\n';
  const policy = '{ person: patient, models: [], masks: required, leaseMasks: optional, approval: required }';
  const files = clinicFiles(800, { 'train.py': script, 'policy.yaml': policy });
  writeFileSync(files.file('rows'), readFileSync(files.file('rows'), 'utf8').replace('subject', 'patient'));
  const installed = ['--trainer', `${python} train.py`, '--policy', 'policy.yaml'];
  const { owner, fund, offer, lease, model } = await marketWith(files, ...installed);
  await fund();
  expect(await offer(...files.flags, ...terms)).toMatchObject({ exitCode: 0 });
  const leasing = lease('--model', 'trainer', '--rounds', '2');
  await owner.says('orrery market offer vitals --approve');
  const [request] = (await offer()).json['unapproved'] as unknown as string[];
  expect(await offer(...request!.split(' ').slice(-2))).toMatchObject({ exitCode: 0 });
  const id = await leasing;
  expect(await model(id)).toMatchObject({ exitCode: 0 });
  expectLearned(files.file(id));
  const evaluation = { samples: 160, accuracy: expect.toSatisfy((accuracy: number) => accuracy > 0.7) };
  expect(readJson(join(files.file(id), 'metrics.json'))).toMatchObject({ evaluation });
  expect(readFileSync(files.file('clinic/data/releases.jsonl'), 'utf8')).toContain('"scores"');
  await expect(lease('--rounds', '2')).rejects.toThrow('againstPolicy');
});
