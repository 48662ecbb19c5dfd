/** `orrery backup` and `orrery restore` on the folders of nodes, with everything that they refuse. */
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { describeBackup, nodesOfBackup, readBackedUp } from '../../../src/live/node/storage/backup.ts';
import { copyStorage, fillFolder } from '../../../src/live/node/storage/node-copy.ts';
import { openNodeFolder } from '../../../src/live/node/storage/open-node-folder.ts';
import { writeVaultFile } from '../../../src/live/node/storage/vault-file.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { DeployedChain } from '../../apps/chain/cli/deployed-chain.ts';
import { writeLiveNetwork, writeParcelNetwork } from '../../support/live/live-network-folder.ts';
import { lowerLimit } from '../../support/lower-limit.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { checkWith } from '../../support/platform.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const rows = new TextEncoder().encode('the rows of a shard');
const members = ['aggregator-00', 'aggregator-01', 'aggregator-02'];

/**
 * A network whose aggregators and worker have stored something, and its backup `monday`, taken while their folders were
 * open.
 */
async function backedUpNetwork(...flags: string[]) {
  const { folder } = await writeLiveNetwork(temporaryFolder(), { aggregators: 3, workers: 1 });
  const dataOf = (node: string): string => join(folder, 'nodes', node);
  const run = (...words: readonly string[]) => orreryHere(words, { folder });
  const shard = new BlobStore(sha256Node).put(rows);
  const open = [...members, 'worker-00'].map((node) => openNodeFolder(dataOf(node)));
  for (const one of open) {
    one.beginLife();
    const records = {
      'vote-odd': { revision: 7, value: { term: 3, returning: false } },
      shard: { revision: 8, value: shard },
    };
    const all = Object.entries({ ...records, old: { revision: 9, gone: true } });
    await Promise.all(all.map(([key, value]) => one.records.save(key, value, () => rows)));
  }
  writeVaultFile(dataOf('worker-00'), [{ handle: 'personal/key/ada', value: 'a planted key', keep: 'disk' }]);
  const taken = await run('backup', '.', '--out', 'monday', '--json', ...flags);
  for (const one of open) one.close();
  const lose = (...nodes: readonly string[]): void =>
    nodes.forEach((node) => rmSync(dataOf(node), { recursive: true }));
  return { folder, backup: join(folder, 'monday'), dataOf, run, lose, taken, shard };
}

const refusal = (words: string) => ({ exitCode: 2, stdout: '', stderr: expect.stringContaining(words) });

it('a backup is private and holds no person, and a restored member has its key and records and knows that it was restored', async () => {
  const { backup, dataOf, run, lose, taken, shard } = await backedUpNetwork('--unencrypted');
  expect(
    taken.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).node),
  ).toEqual([...members, 'worker-00']);
  expect(taken.stderr).toContain('client-00 is left out: it has not run');
  const files = globSync('**', { cwd: backup })
    .map((name) => join(backup, name))
    .filter((path) => statSync(path).isFile());
  checkWith('fileModes', () => {
    expect(new Set(files.map((path) => statSync(path).mode & 0o777))).toEqual(new Set([0o600]));
  });
  expect(files.filter((path) => readFileSync(path, 'latin1').includes('a planted key'))).toEqual([]);
  const [first] = nodesOfBackup(backup);
  expect(describeBackup(backup, first!.takenAtMs + 5)).toMatchObject({ kind: 'valid', ageMs: 5, isPrivate: true });

  const key = readFileSync(join(dataOf('aggregator-01'), 'identity.pem'), 'utf8');
  lose('aggregator-01');
  const restored = await run('restore', 'monday', '.', '--node', 'aggregator-01');
  expect(restored).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('neither votes') });
  expect(readFileSync(join(dataOf('aggregator-01'), 'identity.pem'), 'utf8')).toBe(key);
  const { stored, blobs } = copyStorage(dataOf('aggregator-01'));
  expect(stored.records).toEqual({ 'vote-odd': { term: 3, returning: true }, shard });
  expect([...blobs.get(shard.blob)!]).toEqual([...rows]);
  const opened = openNodeFolder(dataOf('aggregator-01'));
  opened.close();
  expect(opened.lives).toBeGreaterThan(first!.lives);

  await checkWith('fileModes', async () => {
    chmodSync(backup, 0o755);
    expect(await run('backup', '--verify', 'monday')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('chmod 700'),
    });
  });
});

it('an encrypted backup shows no content, and is restored only with its passphrase', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('ORRERY_BACKUP_PASSPHRASE', 'correct horse battery');
  const { backup, dataOf, run, lose, shard } = await backedUpNetwork();
  const files = globSync(['*.*', 'blobs/*'], { cwd: backup });
  const content = files.map((name) => name + readFileSync(join(backup, name), 'latin1')).join();
  for (const secret of ['the rows of a shard', 'vote-odd', shard.blob, 'horse']) expect(content).not.toContain(secret);
  lose('worker-00');
  const restore = () => run('restore', 'monday', '.', '--node', 'worker-00');
  expect(await restore()).toMatchObject({ exitCode: 0 });
  expect([...copyStorage(dataOf('worker-00')).blobs.get(shard.blob)!]).toEqual([...rows]);
  vi.stubEnv('ORRERY_BACKUP_PASSPHRASE', '');
  expect(await restore()).toEqual(refusal('is encrypted: set ORRERY_BACKUP_KEY_FILE'));
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', 'another horse battery');
  expect(await restore()).toEqual(refusal('does not open with ORRERY_VAULT_PASSPHRASE'));
});

it('without a passphrase, a backup is encrypted with one key file, which a restore finds or is given', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const { folder, backup, dataOf, run, lose, taken } = await backedUpNetwork();
  const [keyFile] = globSync('**/backup.key', { cwd: folder });
  expect(taken.stderr.replaceAll(/\s+/gu, ' ')).toContain(`cannot be restored without ${keyFile}`);
  const { secret } = readBackedUp(backup, nodesOfBackup(backup).at(-1));
  for (const name of globSync(['*.*', 'blobs/*'], { cwd: backup })) {
    for (const plain of [secret, rows]) expect(readFileSync(join(backup, name)).includes(plain)).toBe(false);
  }
  const key = readFileSync(join(folder, keyFile), 'utf8');
  await run('backup', '.', '--out', 'tuesday');
  expect(readFileSync(join(folder, keyFile), 'utf8')).toBe(key);

  const copy = join(temporaryFolder(), 'copy.key');
  renameSync(join(folder, keyFile), copy);
  lose('worker-00');
  const restore = () => run('restore', 'monday', '.', '--node', 'worker-00');
  expect(await restore()).toEqual(refusal('name your copy of that file'));
  vi.stubEnv('ORRERY_BACKUP_KEY_FILE', copy);
  expect(await restore()).toMatchObject({ exitCode: 0 });
  expect(existsSync(join(dataOf('worker-00'), 'identity.pem'))).toBe(true);
});

describe('restore refuses', () => {
  it('a backup in which any file is changed, cut short or missing, and one of a later format', async () => {
    const { backup, dataOf, run, lose } = await backedUpNetwork('--unencrypted');
    for (const name of ['backup.json', 'worker-00.cbor', ...globSync('blobs/*', { cwd: backup })]) {
      const path = join(backup, name);
      const whole = readFileSync(path);
      const flipped = [1, whole.length >> 1, whole.length - 8].map(
        (at) => () => writeFileSync(path, whole.with(at, whole[at]! ^ 1)),
      );
      for (const harm of [...flipped, () => truncateSync(path, whole.length - 3), () => rmSync(path)]) {
        harm();
        expect(describeBackup(backup)).toEqual({ kind: 'refused', words: expect.stringContaining(path) });
        writeFileSync(path, whole);
      }
    }
    lose('worker-00');
    writeFileSync(join(backup, 'backup.json'), '{ "format": 3 }');
    expect(await run('restore', 'monday', '.', '--node', 'worker-00')).toEqual(
      refusal('has format 3, and this Orrery reads formats 1'),
    );
    expect(existsSync(dataOf('worker-00'))).toBe(false);
  });

  it('a folder that is in use or not empty, and writes no other folder then', async () => {
    const { dataOf, run, lose } = await backedUpNetwork();
    lose('aggregator-00');
    const both = ['restore', 'monday', '.', '--node', 'aggregator-00', '--node', 'worker-00'];
    expect(await run(...both)).toEqual(refusal('worker-00 is not empty'));
    const running = openNodeFolder(dataOf('worker-00'));
    onTestFinished(() => running.close());
    expect(await run(...both)).toEqual(refusal('worker-00 is in use'));
    expect(existsSync(join(dataOf('aggregator-00'), 'records.sqlite'))).toBe(false);
  });

  it('a folder with another key, and writes no other folder then', async () => {
    const { dataOf, run, lose } = await backedUpNetwork();
    lose('aggregator-00', 'worker-00');
    cpSync(join(dataOf('aggregator-01'), 'identity.pem'), join(dataOf('worker-00'), 'identity.pem'));
    expect(await run('restore', 'monday', '.', '--node', 'aggregator-00', '--node', 'worker-00')).toEqual(
      refusal('nothing was changed'),
    );
    expect(existsSync(join(dataOf('aggregator-00'), 'records.sqlite'))).toBe(false);
  });

  it('to rewind a validator while another keeps its records, and warns of those that it cannot see', async () => {
    const network = new DeployedChain();
    const run = (...words: readonly string[]) => orreryHere(words, { folder: network.folder });
    await network.chain('init');
    await network.deploy();
    const [lost, survivor] = [network.dataOf('validator-00'), network.dataOf('validator-01')];
    for (const data of [lost, survivor]) openNodeFolder(data).close();
    await run('backup', '.', '--node', 'validator-00', '--out', 'monday');
    rmSync(lost, { recursive: true });
    expect(await run('restore', 'monday', '.', '--rewind')).toEqual(
      refusal('validator-01 has records and is not in the backup'),
    );
    rmSync(survivor, { recursive: true });
    expect(await run('restore', 'monday', '.', '--rewind')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('are 1 of 4'),
    });
  });

  it('to bring back wallets before its checks pass, or beside another genesis', async () => {
    const network = new DeployedChain();
    const run = (...words: readonly string[]) => orreryHere(words, { folder: network.folder });
    await network.chain('init');
    await network.deploy();
    const [data, wallets] = [network.dataOf('validator-00'), network.file('wallets')];
    openNodeFolder(data).close();
    expect(await run('backup', '.', '--out', 'monday')).toEqual(refusal('this one holds the wallets'));
    await run('backup', '.', '--out', 'monday', '--unencrypted');
    expect((await run('backup', '--verify', 'monday')).stderr).toContain('wallets');
    rmSync(wallets, { recursive: true });
    rmSync(network.file('keys', 'validator-00.pem'));
    expect(await run('restore', 'monday', '.')).toEqual(refusal('is not empty'));
    expect(existsSync(wallets)).toBe(false);
    rmSync(data, { recursive: true });
    mkdirSync(join(data, 'site-carrier'), { recursive: true, mode: 0o700 }); // It holds none of the node's records.
    expect(await run('restore', 'monday', '.')).toMatchObject({ exitCode: 0 });
    expect(existsSync(wallets)).toBe(true);
    for (const lost of [data, wallets]) rmSync(lost, { recursive: true });
    writeFileSync(network.file('genesis.json'), '\n', { flag: 'a' });
    expect((await run('restore', 'monday', '.')).stderr).toContain('files are left out: wallets.');
  });

  it('swapped arguments, and a node without its configuration until it is deployed again', async () => {
    const network = new DeployedChain();
    const run = (...words: readonly string[]) => orreryHere(words, { folder: network.folder });
    await network.chain('init');
    await network.deploy();
    const key = readFileSync(network.dataOf('validator-02', 'identity.pem'), 'utf8');
    openNodeFolder(network.dataOf('validator-02')).close();
    await run('backup', '.', '--out', 'monday', '--unencrypted');
    rmSync(network.file('127.0.0.1', 'validator-02'), { recursive: true });
    expect(await run('restore', '.', 'monday')).toEqual(refusal('orrery restore BACKUP DEPLOYMENT'));
    expect(await run('restore', 'monday', '.', '--node', 'validator-02')).toEqual(refusal('repeat `orrery deploy`'));
    process.chdir(repositoryRoot);
    await network.deploy();
    expect(await run('restore', 'monday', '.', '--node', 'validator-02')).toMatchObject({ exitCode: 0 });
    expect(readFileSync(network.dataOf('validator-02', 'identity.pem'), 'utf8')).toBe(key);
  });

  it('a backup of another network or scenario, and a majority without --rewind', async () => {
    const { folder, backup, run, lose } = await backedUpNetwork();
    const other = await writeLiveNetwork(temporaryFolder());
    expect(await run('restore', backup, other.folder, '--node', 'worker-00')).toEqual(
      refusal("of another network, or from before the node's key was replaced"),
    );
    lose(...members, 'worker-00');
    expect(await run('restore', 'monday', '.')).toEqual(
      refusal('1 of 3 nodes of the role aggregator can be restored at one time'),
    );
    const scenario = join(folder, 'small.yaml');
    writeFileSync(scenario, readFileSync(scenario, 'utf8').replace('name: small', 'name: other'));
    expect(await run('restore', 'monday', '.', '--rewind')).toEqual(refusal('of the scenario small'));
  });
});

it('backup refuses a folder with a backup, and a role without a rule', async () => {
  const { run } = await backedUpNetwork();
  expect(await run('backup', '.', '--out', 'monday')).toEqual(refusal('monday is not empty'));
  const { folder } = await writeParcelNetwork(temporaryFolder(), 1);
  expect(await run('backup', folder, '--node', 'depot-00', '--out', 'tuesday')).toEqual(
    refusal('has no rule of recovery'),
  );
});

it('no node starts from a restore that did not end', async () => {
  const { dataOf, backup } = await backedUpNetwork();
  const [folder, copy] = [temporaryFolder(), readBackedUp(backup, nodesOfBackup(backup)[0]!)];
  cpSync(join(dataOf('aggregator-00'), 'identity.pem'), join(folder, 'identity.pem'));
  lowerLimit('recordsPerNodeMax', 0);
  await expect(fillFolder(folder, copy, 5, [])).rejects.toThrow('did not take all of the backup');
  expect(() => openNodeFolder(folder)).toThrow('it is empty, though the node has run here before');
});

it('the stored backup of format 1 opens', () => {
  const backup = join(repositoryRoot, 'test/compatibility/stored/backup');
  const { stored, blobs } = readBackedUp(backup, nodesOfBackup(backup)[0]!);
  expect([stored.records['vote-odd'], stored.vault, blobs.size]).toEqual([
    { term: 3, returning: false },
    { entry: 1 },
    1,
  ]);
});
