/**
 * Networks that ran under commit 25e50ced (record-deployments.ts) start with today's code, have their state, and work
 * on. They are not deployed again. Their keys serve these tests only.
 */
import { hash } from 'node:crypto';
import { existsSync, globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { NodeProcess } from '../end-to-end/node-process.ts';
import { patiently } from '../support/patience.ts';
import { freeRange } from '../support/ports.ts';
import { SocksServer } from '../support/tunnels/socks-server.ts';
import { askSums, callTally, inMarket, nodeFolders, portCount, postLine, projectMark } from './deployments.ts';
import { ReleaseProject } from './release-project.ts';

let project: ReleaseProject;

beforeEach(() => void (project = new ReleaseProject('25e50ced')));

const ask = async (line: string) => JSON.parse(await project.run(`${line} --json`));

/** Writes free ports and the project's path into these files. Gives the new port for each recorded one. */
async function relocate(firstPort: number, files: string): Promise<ReadonlyMap<number, number>> {
  const firstFree = await freeRange(portCount);
  const ports = new Map(Array.from({ length: portCount }, (_, index) => [firstPort + index, firstFree + index]));
  for (const file of globSync(files, { cwd: project.folder })) {
    const text = project
      .read(file)
      .replaceAll(/(?<=127\.0\.0\.1(?::|\/tcp\/))\d+/gu, (port) => String(ports.get(Number(port)) ?? port));
    writeFileSync(join(project.folder, file), text.replaceAll(projectMark, project.folder));
  }
  return ports;
}

async function startNode(folder: string, ...flags: readonly string[]): Promise<NodeProcess> {
  const node = new NodeProcess(project.folder, `${folder}/node`, ['--log', 'json', '--log-level', 'info', ...flags]);
  onTestFinished(async () => void (await node.signal('SIGKILL')));
  const { message } = await node.says((line) => /^life \d+ begins/u.test(line.message));
  expect(message, `${folder} has run before`).not.toMatch(/^life 0 /u);
  return node;
}

test('each node of a machine has its own records, and adds to them', async () => {
  const recorded = JSON.parse(project.read('machine.json'));
  await relocate(recorded.firstPort, 'machine/**/{node.yaml,roster.json}');
  await startNode(nodeFolders.machine);
  await expect.poll(() => askSums(project.folder), patiently).toHaveLength(3);
  expect(await askSums(project.folder)).toEqual(recorded.sums);

  await callTally(project.folder, 1, 'give', { amount: 5 });
  await expect
    .poll(() => askSums(project.folder), patiently)
    .toEqual([
      { 'tally-01': 15, 'tally-02': 100 },
      { 'tally-00': 1, 'tally-02': 100 },
      { 'tally-00': 1, 'tally-01': 15 },
    ]);
});

test('a federation has its roster, model and privacy accounts, and charges a second training to them', async () => {
  const recorded = JSON.parse(project.read('federation.json'));
  const [north, south] = ['north/worker-00', 'south/worker-01'];
  const askAccount = async (data: string) => (await ask(`privacy spent ${data}`)).site;
  const hashFile = (path: string): string => hash('sha256', project.readBytes(path));
  // Each round costs a row one Gaussian mechanism with the multiplier 4: ε = 1.36 for two, and 1.99 for four.
  const spentOnce = { spent: expect.closeTo(1.36, 2), hasUnnoised: false };
  expect(await askAccount(north)).toMatchObject({ ...spentOnce, limit: { epsilon: 2.5 } });
  expect(await askAccount(south)).toMatchObject({ ...spentOnce, limit: { epsilon: 1.5 } });

  // The roster's signature covers its addresses. So it stays as it is, and a proxy leads them to the new ports.
  const proxy = await SocksServer.start();
  for (const [before, now] of await relocate(recorded.firstPort, 'federation/**/node.yaml')) {
    for (const port of [before, now]) proxy.routes.set(`127.0.0.1:${port}`, now);
  }
  // A node behind a proxy must announce no address.
  for (const file of nodeFolders.coordinator.map((folder) => `${folder}/node.yaml`)) {
    writeFileSync(join(project.folder, file), project.read(file).replace(/^announce:\n.*\n/mu, ''));
  }
  for (const folders of [nodeFolders.coordinator, nodeFolders.sites]) {
    await Promise.all(folders.map((folder) => startNode(folder, '--proxy', proxy.url)));
  }
  expect(await ask('node roster --config federation')).toMatchObject(recorded.roster);
  expect(await ask('node training list --config federation')).toMatchObject(recorded.trainings);
  await project.run('node training fetch wards --out fetched --config federation');
  const models = ['fetched', `${north}/models/wards`, `${south}/models/wards`];
  for (const { name, sha256 } of recorded.trainings.files) {
    // Each site has its own version of the other files.
    for (const folder of name === 'model.safetensors' ? models : ['fetched']) {
      expect(hashFile(`${folder}/${name}`)).toBe(sha256);
    }
  }
  expect(await project.run('privacy verify fetched/artifact.json --model fetched/model.safetensors')).toContain(
    'ε ≤ 1.35',
  );

  const second = await project.run('node training submit scenarios/federation.yaml --wait --config federation');
  expect(second).toMatch(/wards-2 +finished[^]*worker-01 declined: .*is spent/u);
  await expect.poll(() => existsSync(join(project.folder, north, 'models/wards-2')), patiently).toBe(true);
  expect(await askAccount(north)).toMatchObject({ spent: expect.closeTo(1.99, 2) });
  expect(await askAccount(south)).toMatchObject(spentOnce);
});

test('a market has its blocks, balances and model, and pays its stranger for a second job', async () => {
  const recorded = JSON.parse(project.read('market.json'));
  await relocate(recorded.firstPort, '{market,ada}/**/{node.yaml,roster.json,addresses.txt}');
  const verified = '--net market --checkpoint market/genesis.json';
  const askAda = () => ask(`chain account ada/wallets/provider.wallet ${verified}`);
  const [validator, ...parties] = nodeFolders.founders;
  await startNode(validator!);
  const { header, digest } = recorded.block;
  await expect.poll(() => ask(`chain block ${verified}`), patiently).toHaveProperty('digest');
  expect(await ask(`chain block ${header.height} ${verified}`)).toMatchObject({ digest });
  expect(await askAda()).toMatchObject({ balance: recorded.ada.balance, market: recorded.ada.market });
  expect(await ask(`chain account founder ${verified}`)).toMatchObject({ balance: recorded.founder.balance });

  await Promise.all([...parties.map((folder) => startNode(folder)), startNode('ada', '--control', 'off')]);
  expect(await ask(postLine('first'))).toMatchObject({ isNew: false, job: recorded.job.job, status: 'settled' });
  await project.run(`market model first --out again.safetensors ${inMarket}`);
  const readWeights = (file: string): Buffer => {
    const bytes = project.readBytes(file);
    return bytes.subarray(8 + bytes.readUInt32LE());
  };
  expect(readWeights('again.safetensors')).toEqual(readWeights('first.safetensors'));

  expect(await ask(postLine('second'))).toMatchObject({ isNew: true });
  await project.run(`market model second --out second.safetensors ${inMarket}`);
  expect(readWeights('second.safetensors')).toEqual(readWeights('first.safetensors'));
  // Ada gets the reward of 800, and pays one token for each of her transactions.
  const ada = await askAda();
  expect(Number(ada.balance)).toBe(Number(recorded.ada.balance) + 800 - (ada.nonce - recorded.ada.nonce));
  expect((await ask(`chain block ${verified}`)).header.height).toBeGreaterThan(header.height);
});
