/**
 * A stored deployment opens. It trained one private round under a passphrase, and its aggregator was backed up.
 * The archive lacks the unit and README.txt, which name paths of a machine.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { unpackFolder } from '../../src/ml/data/packed-folder.ts';
import { filesUnder, Project } from '../deploy/project.ts';
import { storedFolder } from './projects.ts';

const machine = 'net/127.0.0.1';
let project: Project;

beforeEach(() => {
  project = new Project();
  cpSync(join(storedFolder, 'deployment'), project.folder, { recursive: true });
  execFileSync('tar', ['-xzf', 'written.tar.gz'], { cwd: project.folder });
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', 'the stored passphrase');
});
afterEach(() => void vi.unstubAllEnvs());

const jsonOf = async (command: string): Promise<unknown> => JSON.parse((await project.orrery(command)).stdout);

test('a vault of version 2 opens only with its passphrase', async () => {
  const command = `privacy spent ${machine}/worker-00/data --json`;
  expect(await jsonOf(command)).toMatchObject({ persons: [{ subject: 'ada', hasKey: true, charges: [{ steps: 2 }] }] });
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', '');
  await expect(project.run(command)).rejects.toThrow('is encrypted');
});

test.each(['records', 'backup of format 2'])('the provenance in its %s says what trained the model', async (source) => {
  const data = `${machine}/aggregator-00/data`;
  if (source !== 'records') {
    // A restore depends on the age of its backup.
    vi.setSystemTime(JSON.parse(project.read('backup/backup.json')).nodes[0].takenAtMs + 60_000);
    onTestFinished(() => void vi.useRealTimers());
    project.remove(data);
    await project.run(`restore backup ${machine} --rewind`);
  }
  project.edit('small.yaml', 'noiseMultiplier: 2', 'noiseMultiplier: 20');
  await project.run(`privacy model small.yaml ${data}`);
  expect(await jsonOf('privacy artifact small.yaml --model model.safetensors')).toMatchObject({
    private: true,
    noiseMultiplier: 2,
    rounds: 1,
  });
});

test('nodes that have their data load beside the summary of earlier code', async () => {
  for (const id of ['bootstrap-00', 'aggregator-00', 'worker-00', 'client-00']) {
    expect(await project.load(id)).toMatchObject({ specification: { id } });
  }
  project.remove(`${machine}/public.csv`);
  expect(await project.load('worker-00')).toContain('or other code: repeat orrery deploy');
});

test('a repeated deployment reads the record: it keeps keys and edits, and renews the summary', async () => {
  const roster = project.read(`${machine}/roster.json`);
  project.edit(`${machine}/worker-00/node.yaml`, 'log: json', 'log: text');
  project.remove(`${machine}/public.csv`);
  expect(await project.deploy('systemd', '--port 23410')).toContain('Kept log in');
  expect(project.read(`${machine}/roster.json`)).toBe(roster);
  expect(filesUnder(project.folder).filter((name) => name.endsWith('.old'))).toEqual([]);
  expect(await project.load('worker-00')).toMatchObject({ specification: { id: 'worker-00' } });
});

test('a packed folder of version 2 has its images of 16 and of 8 bits', () => {
  const [name, size] = ['pets.orrery-images', { height: 1, width: 2 }];
  expect(unpackFolder({ name, bytes: new Uint8Array(readFileSync(project.path(name))) })).toEqual([
    { name: 'a/1.png', size, bits: 16, bytes: Uint8Array.of(2, 1, 255, 255) },
    { name: 'b/1.png', size, bytes: Uint8Array.of(7, 255) },
  ]);
});
