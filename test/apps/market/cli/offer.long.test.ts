/** A stranger joins a live market as an owner of data. */
import { once } from 'node:events';
import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import type { Call } from '../../../../src/apps/chain/cli/flags.ts';
import { sendTransaction } from '../../../../src/apps/chain/cli/sending.ts';
import { marketView } from '../../../../src/apps/market/cli/chain/market.ts';
import { main } from '../../../../src/cli/main.ts';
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

/** Waits until a running command has said something. Fails if the command ends before. */
async function untilSaid(text: string, readSaid: () => string, hasEnded: () => boolean): Promise<void> {
  await vi.waitUntil(() => readSaid().includes(text) || hasEnded(), patiently);
  expect(readSaid()).toContain(text);
}

async function joins(folder: string, ...words: readonly string[]) {
  const environment = { PYTHONPATH: resolve('sdk/python') };
  const child = startOrrery(['market', 'join', ...words, '--net', 'clinic', ...slowly], { folder, environment });
  let said = '';
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (text) => (said += text));
  const [readSaid, hasEnded] = [() => said, () => child.exitCode !== null];
  const says = (text: string): Promise<void> => untilSaid(text, readSaid, hasEnded);
  await says('Following');
  return { says, kill: () => (child.kill('SIGKILL'), once(child, 'exit')) };
}

/** An owner that is never killed needs no process of its own. Returns what stops it. */
async function joinsHere(folder: string, ...words: readonly string[]): Promise<() => Promise<void>> {
  const stopping = new AbortController();
  let [said, isOver] = ['', false];
  const write = (line: string): void => void (said += `${line}\n`);
  const end = main(['market', 'join', ...words, '--net', join(folder, 'clinic'), ...slowly], {
    result: write,
    words: write,
    bytes: async () => {},
    nowMs: () => performance.now(),
    environment: {},
    interrupted: stopping.signal,
  }).finally(() => (isOver = true));
  const stop = async (): Promise<void> => void (stopping.abort(), await end);
  onTestFinished(stop);
  const [readSaid, hasEnded] = [() => said, () => isOver];
  await untilSaid('Following', readSaid, hasEnded);
  return stop;
}

/** Founds a market for a clinic. `joining` has the words with which its owner joins. */
async function marketFor({ file }: ReturnType<typeof clinicFiles>) {
  const network = new DeployedChain();
  const settings = [...deadlines, '--set', 'chain.statusEvery=400ms'];
  await succeeds('chain', 'init', '--market', '--validators', '1', '--net', network.folder, ...settings);
  await network.deploy('--port', `${await freeRange(12)}`);
  network.startHere('validator-00', 'requester-00');
  const [address] = parse(readFileSync(network.file('127.0.0.1', 'validator-00', 'node.yaml'), 'utf8')).announce;
  const joining = [network.file('genesis.json'), address, '--as', 'owner'];
  const atFounder = ['--net', network.folder, '--json', ...slowly];
  return {
    network,
    joining,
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
  const files = clinicFiles(800);
  const { file, folder, flags } = files;
  copyFileSync('examples/own-model/linear-svm.ts', file('svm.ts'));
  const { network, joining, fund, offer, lease, model } = await marketFor(files);
  const owner = await joins(folder, ...joining, '--model', 'svm.ts');
  expect((await offer(...flags, ...terms)).words).toContain('send tokens for fees');
  await fund();
  expect((await offer()).json).toMatchObject({ status: 'offered', persons: 800 });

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
  expect((await offer()).json).toMatchObject({ persons: 799, excluded: { revoked: 1 } });
  expect((await command(['privacy', 'spent', file('clinic/data')])).out).toMatch(/the-patient-0 .*revoked/u);

  await succeeds('backup', file('clinic'), '--out', file('backup'), '--unencrypted');
  await again.kill();
  expect((await command(['privacy', 'access', 'the-patient-1', file('clinic/data')])).out).toContain('"pulse": 61');
  for (const place of [file('clinic/data/journal'), file('backup'), file(first), network.folder]) {
    expect(filesWith(place, Buffer.from('the-patient-'))).toEqual([]);
  }
  rmSync(file('clinic'), { recursive: true });
  await succeeds('restore', file('backup'), file('clinic'));
  const stopRestored = await joinsHere(folder);
  expect((await offer(...flags)).json).toMatchObject({ reason: 'restored' });
  expect((await offer('--withdraw')).json).toMatchObject({ status: 'withdrawn', persons: 0 });

  await stopRestored();
  renameSync(file('clinic'), file('former'));
  await joinsHere(folder, ...joining, '--wallet', file('former/wallets/owner.wallet'));
  // So many persons take two calls.
  expect((await offer(...clinicFiles(4_200).flags, ...terms)).json).toMatchObject({
    status: 'offered',
    persons: 4_200,
  });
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
  const { network, joining, fund, offer, lease } = await marketFor(files);
  await joinsHere(files.folder, ...joining);
  const seen = (kind: string) => network.observed('validator-00').filter((one) => one.kind === kind);
  // Each look reads the whole journal.
  const until = (kind: string, count: number) =>
    vi.waitUntil(() => seen(kind).length >= count, { ...patiently, interval: 400 });
  network.startHere('auditor-00', 'auditor-01');
  await fund();
  expect((await offer(...files.flags, ...terms)).json).toMatchObject({ status: 'offered', stake: '400' });
  await until('member-joined', 2);

  const id = await lease('--rounds', '200');
  await until('data-round-paid', 1);
  await network.stop('requester-00');
  await vi.waitFor(() => disputeFalsely(network, id), patiently);
  await until('data-dispute-resolved', 1);
  expect(seen('data-dispute-resolved')).toMatchObject([{ data: { verdict: 'available' } }]);

  network.startHere('requester-00');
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
  const { joining, fund, offer, lease, model } = await marketFor(files);
  const owner = await joins(files.folder, ...joining, ...installed);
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
