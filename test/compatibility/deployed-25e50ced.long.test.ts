/**
 * Networks that ran under commit 25e50ced (record-deployments.ts) start with today's code, have their state, and work
 * on. They are not deployed again. Their keys serve these tests only.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { shareProcessForNodes } from '../end-to-end/warm-command-line.ts';
import { patiently } from '../support/patience.ts';
import { DeployedProject } from './deployed-project.ts';
import { askSums, callTally, inMarket, nodeFolders, postLine } from './deployments.ts';

const start = shareProcessForNodes();

let project: DeployedProject;

beforeEach(() => void (project = new DeployedProject('25e50ced', start)));

test('each node of a machine has its own records, and adds to them', async () => {
  const recorded = JSON.parse(project.read('machine.json'));
  await project.relocate(recorded.firstPort, 'machine/**/{node.yaml,roster.json}');
  await project.startNode(nodeFolders.machine);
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
  // Each round costs a row one Gaussian mechanism with the multiplier 4: ε = 1.36 for two, and 1.99 for four.
  const spentOnce = { spent: expect.closeTo(1.36, 2), hasUnnoised: false };
  expect(await project.askAccount(north)).toMatchObject({ ...spentOnce, limit: { epsilon: 2.5 } });
  expect(await project.askAccount(south)).toMatchObject({ ...spentOnce, limit: { epsilon: 1.5 } });

  const proxy = await project.relocateBehindProxy(recorded.firstPort, 'federation/**/node.yaml');
  for (const folders of [nodeFolders.coordinator, nodeFolders.sites]) {
    await Promise.all(folders.map((folder) => project.startNode(folder, '--proxy', proxy)));
  }
  expect(await project.ask('node roster --config federation')).toMatchObject(recorded.roster);
  expect(await project.ask('node training list --config federation')).toMatchObject(recorded.trainings);
  await project.run('node training fetch wards --out fetched --config federation');
  const models = ['fetched', `${north}/models/wards`, `${south}/models/wards`];
  for (const { name, sha256 } of recorded.trainings.files) {
    // Each site has its own version of the other files.
    for (const folder of name === 'model.safetensors' ? models : ['fetched']) {
      expect(project.hashFile(`${folder}/${name}`)).toBe(sha256);
    }
  }
  expect(await project.run('privacy verify fetched/artifact.json --model fetched/model.safetensors')).toContain(
    'ε ≤ 1.35',
  );

  const second = await project.run(
    'node training submit scenarios/federation.yaml --set training.secureAggregation=off --wait --config federation',
  );
  expect(second).toMatch(/wards-2 +finished[^]*worker-01 declined: .*is spent/u);
  await expect.poll(() => existsSync(join(project.folder, north, 'models/wards-2')), patiently).toBe(true);
  expect(await project.askAccount(north)).toMatchObject({ spent: expect.closeTo(1.99, 2) });
  expect(await project.askAccount(south)).toMatchObject(spentOnce);
});

test('a market has its blocks, balances and model, and pays its stranger for a second job', async () => {
  const recorded = JSON.parse(project.read('market.json'));
  await project.relocate(recorded.firstPort, '{market,ada}/**/{node.yaml,roster.json,addresses.txt}');
  const verified = '--net market --checkpoint market/genesis.json';
  const askAda = () => project.ask(`chain account ada/wallets/provider.wallet ${verified}`);
  const [validator, ...parties] = nodeFolders.founders;
  await project.startNode(validator!);
  const { header, digest } = recorded.block;
  await expect.poll(() => project.ask(`chain block ${verified}`), patiently).toHaveProperty('digest');
  expect(await project.ask(`chain block ${header.height} ${verified}`)).toMatchObject({ digest });
  expect(await askAda()).toMatchObject({ balance: recorded.ada.balance, market: recorded.ada.market });
  expect(await project.ask(`chain account founder ${verified}`)).toMatchObject({ balance: recorded.founder.balance });

  await Promise.all([
    ...parties.map((folder) => project.startNode(folder)),
    project.startNode('ada', '--control', 'off'),
  ]);
  expect(await project.ask(postLine('first'))).toMatchObject({
    isNew: false,
    job: recorded.job.job,
    status: 'settled',
  });
  await project.run(`market model first --out again.safetensors ${inMarket}`);
  const readWeights = (file: string): Buffer => {
    const bytes = project.readBytes(file);
    return bytes.subarray(8 + bytes.readUInt32LE());
  };
  expect(readWeights('again.safetensors')).toEqual(readWeights('first.safetensors'));

  expect(await project.ask(postLine('second'))).toMatchObject({ isNew: true });
  await project.run(`market model second --out second.safetensors ${inMarket}`);
  expect(readWeights('second.safetensors')).toEqual(readWeights('first.safetensors'));
  // Ada gets the reward of 800, and pays one token for each of her transactions.
  const ada = await askAda();
  expect(Number(ada.balance)).toBe(Number(recorded.ada.balance) + 800 - (ada.nonce - recorded.ada.nonce));
  expect((await project.ask(`chain block ${verified}`)).header.height).toBeGreaterThan(header.height);
});
