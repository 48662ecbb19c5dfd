/**
 * The commands of docs/operate/launch.md and docs/operate/runbook.md, on live nodes; and the inventory against the
 * folders of those nodes.
 */
import { once } from 'node:events';
import { cpSync, existsSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { inventoryOf, readInventory, scenarioAt } from '../../../src/apps/launch/inventory.ts';
import type { CheckResult } from '../../../src/apps/launch/ready.ts';
import { parseNodeId } from '../../../src/kernel/ids.ts';
import { ended, startOrrery } from '../../end-to-end/orrery-process.ts';
import { clinic, PrivateProject } from '../../support/learning/private-project.ts';
import { NodeHere } from '../../support/live/command-here.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { patienceMs } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { filesWith } from '../../support/values/secret-search.ts';
import { allBut, blocksOf, commandsOf } from './manual.ts';
import { writeSoak } from './soak-folder.ts';
import { isListed, writtenInFolder } from './written.ts';

const patiently = { timeout: patienceMs, interval: 1_000 };
/** The other commands need a market or a signed roster, or restart validators. Tests of their own run them. */
const elsewhere = ['Complaints', 'A lost or stolen validator key', 'A lost or stolen key of the registrar'];
const runbook = commandsOf('runbook', (page) => elsewhere.reduce((rest, heading) => allBut(heading)(rest), page));

/**
 * Sixteen ports in a row. Servers of the test hold them until `release`, so that no request reaches another program.
 */
async function heldPorts(): Promise<{ port: string; release: () => Promise<unknown> }> {
  const servers = Array.from({ length: 16 }, () => createServer((socket) => socket.destroy()));
  const first = await freeRange(servers.length);
  const release = () => Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  onTestFinished(async () => void (await release()));
  await Promise.all(servers.map((server, index) => once(server.listen(first + index, '127.0.0.1'), 'listening')));
  return { port: String(first), release };
}

/** So that the check of the disk does not depend on this machine. */
function limitJournals(deployment: string): void {
  for (const file of globSync(join(deployment, '*/*/node.yaml'))) {
    writeFileSync(file, 'journalMax: 64 MiB\n', { flag: 'a' });
  }
}

async function expectListed(deployment: string): Promise<string[]> {
  const { scenario } = await scenarioAt(deployment, [], systems);
  const { entries } = inventoryOf(await readInventory(), scenario);
  const written = globSync(join(deployment, '*/*/data')).flatMap((data) =>
    writtenInFolder(data, parseNodeId(basename(dirname(data)))!.role),
  );
  expect(written.filter((one) => !isListed(entries, one))).toEqual([]);
  return written.map(({ name }) => name);
}

/** A busy node may miss the five seconds that a command gives it. */
async function untilItPasses(words: readonly string[], folder: string): Promise<void> {
  await expect.poll(async () => (await orreryHere(words, { folder })).exitCode, patiently).toBe(0);
}

const blocking = (stdout: string): string[] =>
  (JSON.parse(stdout) as { checks: CheckResult[] }).checks
    .filter(({ status, waiver }) => status !== 'passed' && waiver === null)
    .map(({ name }) => name);

test('the steps of the manual lead a chain from no-go to go', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('ORRERY_BACKUP_PASSPHRASE', 'the key of this test');
  const folder = temporaryFolder();
  const orrery = (...words: readonly string[]) => orreryHere(words, { folder });
  const [init, deploy, start, notice, soak, backup, ready] = commandsOf('launch').map((words) => words.slice(1));
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'operator.yaml'), blocksOf('launch', 'yaml')[0]!);
  expect(await orrery(...init!)).toMatchObject({ exitCode: 0 });
  const { port, release } = await heldPorts();
  expect(await orrery(...deploy!, '--port', port)).toMatchObject({ exitCode: 0 });
  limitJournals(join(folder, 'chain'));
  const check = async (...more: readonly string[]) => {
    const { exitCode, stdout } = await orrery(...ready!, '--seeds', '1', '--json', ...more);
    return { exitCode, blocking: blocking(stdout) };
  };
  expect(await check()).toEqual({
    exitCode: 20,
    blocking: ['health', 'clocks', 'backup', 'soak', 'release', 'notices'],
  });

  await release();
  // The manual's command starts a process for each validator. One such process shows as much as four.
  const running = startOrrery([...start!, 'validator-00'], { folder });
  const end = ended(running);
  const others = [1, 2, 3].map((index) => new NodeHere(join(folder, `chain/127.0.0.1/validator-0${index}/node.yaml`)));
  try {
    // A node begins its journal after its control server listens.
    const unstarted = () =>
      globSync(join(folder, 'chain/*/*/data')).filter((data) => !existsSync(join(data, 'journal')));
    await expect.poll(unstarted, patiently).toEqual([]);
    await untilItPasses(['chain', 'transfer', 'validator-00', '1', '--from', 'alice'], folder);
    for (const words of [notice!, backup!]) expect(await orrery(...words)).toMatchObject({ exitCode: 0 });
    // Two hours are too long for a test, and a checkout is no release; ready.long.test.ts has that check.
    writeSoak(join(folder, soak!.at(-1)!), ['validator']);
    await expect.poll(() => check('--waive', 'release=a checkout'), patiently).toEqual({ exitCode: 0, blocking: [] });
    expect(await expectListed(join(folder, 'chain'))).toEqual(
      expect.arrayContaining(['run.lock', 'chain', 'chain/signer']),
    );
    // The runbook's check of a healthy chain.
    for (const [, ...words] of runbook.filter(([, verb]) => verb === 'ready')) {
      const here = words.map((word) => (word === 'net' ? 'chain' : word));
      await untilItPasses(here, folder);
    }
  } finally {
    running.kill('SIGTERM');
    await Promise.all([end, ...others.map((node) => node.stop())]);
  }
});

test('the commands of the runbook work on a deployed training', async () => {
  const project = new PrivateProject();
  const { folder } = project;
  const [{ port, release }, dataOf] = [
    await heldPorts(),
    (id: string): string => project.path(`net/127.0.0.1/${id}/data`),
  ];
  project.write('package.json', '{}');
  // On a busy machine, members with the usual timeout elect no leader, and the first round does not wait for worker-00.
  const committee = { electionTimeout: '3s', heartbeatEvery: '500ms' };
  const scenario = clinic({ joinTimeout: '300s' }).replace('"aggregator":1', '"aggregator":3');
  project.write('clinic.yaml', JSON.stringify({ ...JSON.parse(scenario), committee }));
  await project.output(`deploy clinic.yaml --target systemd --out net --port ${port}`);
  cpSync(project.path('public.csv'), project.path('net/127.0.0.1/public.csv'));
  await project.consent('ada 007');
  for (const id of ['worker-00', 'worker-01']) {
    await project.output(`privacy enrol clinic.yaml ${dataOf(id)} --consent consents.jsonl --rows rows.csv`);
  }
  const settings = 'net/127.0.0.1/worker-01/node.yaml';
  expect(project.read(settings)).not.toMatch(/^tokenFile/mu);
  writeFileSync(project.path('own.token'), 'the-token-of-this-worker', { mode: 0o600 });
  project.write(settings, `${project.read(settings)}\ntokenFile: ${project.path('own.token')}\n`);
  const ids = globSync('*/node.yaml', { cwd: project.path('net/127.0.0.1') }).map(dirname);
  await release();
  const nodes = ids.map((id) => new NodeHere(project.path(`net/127.0.0.1/${id}/node.yaml`), ['--start', 'stay']));
  await Promise.all(nodes.map((node) => node.says(({ message }) => message.startsWith('listening on'))));
  await nodes[ids.indexOf('client-00')]!.says(({ message }) => message === 'client-finished');
  await project.output('backup net --out backups/monday --unencrypted');
  for (const state of ['is revoked', 'was already revoked']) {
    expect(await project.output(`privacy revoke 007 ${dataOf('worker-01')}`)).toContain(state);
  }

  const [oldKey, oldRoster] = [project.read('net/keys/worker-00.pem'), project.read('net/127.0.0.1/roster.json')];
  const [printed, stored]: [string[], string[]] = [[], []];
  for (const [program, ...words] of runbook) {
    if (program === 'rm') {
      await Promise.all(nodes.map((node) => node.stop()));
      stored.push(...(await expectListed(project.path('net'))));
      rmSync(project.path(words[0]!));
      continue;
    }
    if (words[0] === 'status') {
      await untilItPasses(words, folder);
      continue;
    }
    if (words[0] === 'restore') renameSync(dataOf('aggregator-00'), project.path('damaged'));
    const { exitCode, stdout, stderr } = await orreryHere(words[0] === 'deploy' ? [...words, '--port', port] : words, {
      folder,
    });
    // A busy node may fail `health`; the test of the chain repeats `ready` until it passes.
    expect(words[0] === 'ready' ? [0, 20] : [0], stderr).toContain(exitCode);
    printed.push(stdout);
  }
  expect(stored).toEqual(expect.arrayContaining(['personal-rows', 'model.safetensors', 'personal/key/ada']));
  expect(printed[0]).toMatch(/^passed +secrets/mu);
  expect(project.read('net/keys/worker-00.pem')).toBe(oldKey);
  expect(project.read('net/127.0.0.1/roster.json')).not.toBe(oldRoster);
  expect(readFileSync(join(dataOf('worker-01'), 'identity.pem'), 'utf8')).toBe(project.read('net/keys/worker-01.pem'));
  expect(existsSync(join(dataOf('aggregator-00'), 'records.sqlite'))).toBe(true);
  expect(JSON.parse(project.read('ada.json')).dataProducts).toMatchObject([
    { budget: { charges: [{}] }, rows: [{ age: 31 }, { age: 32 }] },
  ]);
  expect(JSON.parse(printed.at(-1)!).dataProducts).toMatchObject([{ isDeleted: true, rows: [] }]);
  expect(filesWith(project.path('backups'), Buffer.from('personal/key/ada'))).toEqual([]);
});
