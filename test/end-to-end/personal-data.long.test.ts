/**
 * Deployed workers train on enrolled rows, within budgets and consents, and a deletion leaves nothing of a person's
 * rows.
 */
import { hash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { peek, StoppedWorker } from '../../src/apps/learning/cli/privacy/worker-folder.ts';
import { forEachBlobRef } from '../../src/kernel/storage/blobs.ts';
import { readJournal } from '../../src/live/node/storage/journal-reader.ts';
import { decodeDataset, type NumberDataset } from '../../src/ml/data/dataset.ts';
import { bytesOfFloats } from '../../src/ml/floats.ts';
import { openRows, personalHandles } from '../../src/protocols/personal-data/store.ts';
import { clinic, privacy, PrivateProject } from '../support/learning/private-project.ts';
import { writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { filesWith } from '../support/values/secret-search.ts';
import { NodeProcess } from './node-process.ts';
import { shareProcessForNodes } from './warm-command-line.ts';

const inSharedProcess = shareProcessForNodes();
const worker = 'nodes/worker-00';
const planted = { ada: '31.41592,72.71828,1.61803', bo: '57.72156,66.93147,1.73205', cy: '46.69201,84.14213,1.55555' };

/** The key, the ciphertext and the encoded features of a person. */
function secretsOf(folder: string, subject: string): { key: Uint8Array; sealed: Uint8Array; features: Uint8Array } {
  const stopped = new StoppedWorker(folder);
  const rows = stopped.rows()!.find((one) => one.subject === subject)!;
  stopped.close();
  return peek(folder, (vault) => {
    const opened = openRows(vault, rows, {
      purpose: 'training',
      dataProduct: 'training-data',
      at: '2025-01-01T00:00:00Z',
    }) as Uint8Array;
    const features = bytesOfFloats((decodeDataset(opened, subject) as NumberDataset).values);
    return { key: vault.get(personalHandles.key(rows)) as Uint8Array, sealed: rows.sealed, features };
  });
}

/** Journals name each seed of DP-SGD by its SHA-256. A file holds a seed if any 32 of its bytes have such a digest. */
function filesWithSeeds(folder: string): { seeds: number; files: string[] } {
  const digests = new Set<string>();
  for (const journal of readdirSync(join(folder, 'journal'))) {
    for (const entry of readJournal(join(folder, 'journal', journal))) {
      forEachBlobRef(entry, ({ blob, bytes }) => void (bytes === 32 && digests.add(blob)));
    }
  }
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => {
    const bytes = statSync(join(folder, name)).isFile() ? readFileSync(join(folder, name)) : Buffer.alloc(0);
    return bytes.some((_, at) => digests.has(hash('sha256', bytes.subarray(at, at + 32))));
  });
  return { seeds: digests.size, files };
}

test('budgets grow only while a consent stands, also in a second training, and a deletion reaches the backup', async () => {
  const project = new PrivateProject();
  const { nodes } = await writeLiveNetwork(project.folder, { workers: 1, settings: { scenario: 'clinic.yaml' } });
  project.write(
    'clinic.yaml',
    clinic({ rounds: 100_000, privacy: { ...privacy, epsilon: 1_000_000 }, joinTimeout: 'off' }, 1),
  );
  const lines = Object.entries(planted).map(([subject, numbers]) => `${subject},${numbers},north,low`);
  project.write('rows.csv', ['subject,age,pulse,height,site,label', ...lines].join('\n'));
  await project.consent('ada bo cy');
  await project.output(`privacy enrol clinic.yaml ${worker} --consent consents.jsonl --rows rows.csv`);
  const secrets = Object.keys(planted).map((subject) => secretsOf(project.path(worker), subject));

  // The worker has a process of its own, so that all its output is searched for secrets.
  const startShared = (id: string) => new NodeProcess(project.folder, id, [], {}, undefined, inSharedProcess);
  const running = nodes.map((id) => (id === 'worker-00' ? new NodeProcess(project.folder, id) : startShared(id)));
  const first = running[nodes.indexOf('worker-00')]!;
  await first.says(({ message, data }) => message === 'budget-charged' && data?.['round'] === 2);
  expect((await project.accounts())['bo']!.charges[0]!.steps).toBeGreaterThanOrEqual(4);
  expect(await project.refusal(`privacy revoke bo ${worker}`)).toContain('stop the worker');
  expect(await first.signal('SIGTERM')).toBe(0);
  const { spent, charges } = (await project.accounts())['bo']!;
  cpSync(project.path(worker), project.path('backups/monday'), { recursive: true });
  await project.output(`privacy revoke bo ${worker}`);

  const second = new NodeProcess(project.folder, 'worker-00');
  running.push(second);
  expect((await second.says(({ message }) => message === 'rows-opened')).data).toMatchObject({ persons: [0, 2] });
  await second.says(({ message }) => message === 'update-sent');
  await Promise.all(running.map((node) => node.signal('SIGTERM')));
  const { ada, bo } = await project.accounts();
  expect(ada!.spent).toBeGreaterThan(spent!);
  expect(bo).toMatchObject({ spent, charges, consent: 'revoked' });

  await expectModelAndArtifact(project, running[nodes.indexOf('aggregator-00')]!);

  const { key, sealed } = secrets[0]!;
  expect(filesWith(project.folder, key)).toEqual(['backups/monday/vault', `${worker}/vault`]);
  expect(filesWith(project.folder, sealed)).toEqual(['backups/monday/records.sqlite', `${worker}/records.sqlite`]);
  expect(await project.output(`privacy delete ada ${worker} backups/monday`)).toContain('keep what they learned');
  project.write('logs.json', JSON.stringify(running.map(({ lines: logged, rest }) => [logged, rest])));
  for (const secret of [key, sealed, ...secrets.map(({ features }) => features)]) {
    expect(filesWith(project.folder, secret)).toEqual([]);
  }
  for (const numbers of Object.values(planted)) {
    expect(filesWith(project.folder, Buffer.from(numbers))).toEqual(['rows.csv']);
  }
  const { seeds, files } = filesWithSeeds(project.path(worker));
  expect([seeds >= 3, files]).toEqual([true, []]);
  expect(await project.accounts('backups/monday')).toMatchObject({
    ada: { spent, hasKey: false },
    cy: { hasKey: true },
  });

  const before = (await project.accounts())['cy']!.spent!;
  await project.output(`privacy reset ${worker}`);
  for (const id of nodes.filter((node) => node !== 'worker-00')) {
    const folder = project.path(`nodes/${id}`);
    for (const name of readdirSync(folder)) {
      if (name !== 'identity.pem') rmSync(join(folder, name), { recursive: true });
    }
  }
  const again = nodes.map(startShared);
  const charge = await again[nodes.indexOf('worker-00')]!.says(({ message }) => message === 'budget-charged');
  await Promise.all(again.map((node) => node.signal('SIGTERM')));
  expect(charge.data!['round']).toBe(1);
  expect(charge.data!['epsilon']).toBeGreaterThan(before);
});

async function expectModelAndArtifact(project: PrivateProject, aggregator: NodeProcess): Promise<void> {
  const [round] = /\d+/u.exec(await project.output('privacy model clinic.yaml nodes/aggregator-00'))!;
  const entries = aggregator.lines.filter(({ message }) => message === 'round-closed');
  const file = readFileSync(project.path('model.safetensors'));
  // The node may have stopped between saving a round and reporting it.
  const closed = entries.map(({ data }) => data!['weights']);
  expect(closed.lastIndexOf(hash('sha256', file.subarray(8 + file.readUInt32LE(0))))).toBe(
    Number(round) > closed.length ? -1 : Number(round) - 1,
  );
  expect(Number(round) - closed.length).toBeOneOf([0, 1]);
  await project.output('privacy artifact clinic.yaml --model model.safetensors --out artifact.json');
  // The artifact also counts rounds that were paid for and not closed. A round has two steps.
  const artifact = JSON.parse(project.read('artifact.json'));
  expect(artifact.private).toBe(true);
  expect(artifact.rounds).toBeGreaterThanOrEqual(Number(round));
  expect(artifact.rounds).toBeLessThanOrEqual((await project.accounts())['ada']!.charges[0]!.steps / 2);
  expect(await project.output('privacy verify artifact.json --model model.safetensors')).toContain(
    'the model is its own',
  );
  expect(await project.refusal(`privacy model clinic.yaml ${worker} --out other.safetensors`)).toContain(
    'holds no closed round',
  );
}
