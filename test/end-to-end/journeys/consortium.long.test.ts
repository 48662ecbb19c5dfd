/** Hospitals start their nodes once, and then run the algorithms that their coordinator submits with their code. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { readJournal } from '../../../src/live/node/storage/journal-reader.ts';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();
const askPython = (...words: string[]) =>
  JSON.parse(execFileSync(python, [join(import.meta.dirname, 'consortium.py'), ...words], { encoding: 'utf8' }));

const has = ({ folder }: User, file: string): boolean => existsSync(join(folder, file));
const eventually = (action) => vi.waitFor(action, { ...patiently, interval: 300 });
const closeTo = (numbers: number[]) => numbers.map((number) => expect.closeTo(number, 4));

function readModel({ folder }: User, name: string, ...tensorNames: string[]): number[] {
  const { tensors } = readSafetensors(readFileSync(join(folder, 'models', name, 'model.safetensors')));
  return tensorNames.flatMap((wanted) => [...tensors.find((tensor) => tensor.name === wanted).values]);
}

const readReleases = (owner: User, site: number) =>
  owner
    .read(`worker-0${site}/releases.jsonl`)
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));

/** The digests of the workers' updates anywhere in an entry of a journal. */
function listUpdates(value): string[] {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  return value.kind === 'UpdateSubmitted' && value.update
    ? [value.update.blob]
    : Object.values(value).flatMap(listUpdates);
}

async function joinSite(invitation: string, table: string) {
  const owner = createUser();
  owner.write('patients.csv', table);
  owner.write('policy.yaml', { submittedCode: 'ask', masks: 'required', heldOut: '0%' });
  owner.write('my.invitation', invitation);
  await owner.run('node join my.invitation --site patients.csv --policy policy.yaml');
  return { owner, node: owner.start('node --config node.yaml') };
}

/** The two commands of an owner. Gives what the first one shows. */
async function readAndApprove(owner: User, name: string): Promise<string> {
  const shown = await eventually(async () => {
    const request = await owner.run('node training approve');
    expect(request).toContain(`(${name}) waits`);
    return request;
  });
  await owner.run(`node training approve ${name}`);
  return shown;
}

test('learning: a consortium runs two new algorithms on its standing network (needs PyTorch)', async (context) => {
  needs(context, 'torch');
  needs(context, 'sklearn');
  const { columns, tables, beta } = askPython();
  const coordinator = createUser();
  const ask = (line: string) => coordinator.run(`node ${line} --config net`);
  const patient = { quorum: '100%', roundTimeout: 'off', joinTimeout: 'off' };
  const atSites = { dataset: 'sites', label: 'benign', sites: { classes: [0, 1], columns }, ...patient };
  const writeScenario = (name: string, training: object) =>
    coordinator.write(`${name}.yaml`, {
      name,
      nodes: { worker: 3 },
      training: { ...atSites, ...training },
      expect: [{ eventually: 'training finished' }],
    });

  writeScenario('first', { model: 'softmax', rounds: 1 });
  await coordinator.run(`deploy first.yaml --invite worker --target systemd --out net --port ${await freeRange(8)}`);
  const [aggregatorLine, ...otherLines] = ['aggregator', 'bootstrap', 'client'].map(
    (role) => `node --config ${globSync(`net/**/${role}-00/node.yaml`, { cwd: coordinator.folder })[0]}`,
  );
  const aggregator = coordinator.start(aggregatorLine);
  await Promise.all(otherLines.map((line) => coordinator.start(line).waitFor(/is ready for training 1/u)));
  const sites = [];
  for (const site of [0, 1, 2]) {
    sites.push(await joinSite(coordinator.read(`net/invitations/worker-0${site}.invitation`), tables[site]));
  }
  await ask('training wait');

  // The first line of the code shows on which machines it has run.
  const marker = 'open(__file__.replace("newton.py", "ran"), "w")\n';
  coordinator.write('newton.py', marker + coordinator.read('node_modules/orrery/dist/examples/learning/newton.py'));
  writeScenario('newton', { trainer: `${python} newton.py`, strategy: 'trainer', rounds: 10 });
  await ask('training submit newton.yaml');
  const hasRun = ({ folder }: User) => globSync('*/trainings/code/*/ran', { cwd: folder }).length > 0;
  for (const { owner } of sites) {
    await eventually(() => owner.run('node training approve'));
    expect(hasRun(owner)).toBe(false);
    const shown = await readAndApprove(owner, 'newton');
    expect(shown).toContain('newton.py is new:');
    expect(shown).toContain('its share of these sums: gradient ([5]); hessian ([5,5]).');
    expect(shown).toMatch(
      /values have masks.*\n.*They have no noise\.\n.*It sends no figures.*\n.*If the code fails.*\n.*Orrery is no sandbox/u,
    );
  }
  await ask('training wait');
  expect(sites.map(({ owner }) => hasRun(owner))).toEqual([true, true, true]);
  await ask('training fetch');
  expect(readModel(coordinator, 'newton', 'beta')).toEqual(closeTo(beta));

  await ask('invite worker');
  sites.push(await joinSite(coordinator.read('worker-03.invitation'), tables[3]));
  coordinator.write('scaffold.py', readFileSync(join(import.meta.dirname, 'consortium-scaffold.py'), 'utf8'));
  writeScenario('scaffold', { trainer: `${python} scaffold.py`, strategy: 'trainer', rounds: 12, rate: 0.1 });
  await ask('training submit scaffold.yaml');
  for (const { owner } of sites) await readAndApprove(owner, 'scaffold');
  const hasSent = (round: number) =>
    readReleases(sites[1].owner, 1).some((one) => one.training === 3 && one.round >= round);
  await expect.poll(() => hasSent(2), patiently).toBe(true);
  for (const killed of [sites[1].node, aggregator]) process.kill(killed.pid, 'SIGKILL');
  await Promise.all([sites[1].node.ended, aggregator.ended]);
  expect(hasSent(12)).toBe(false);
  sites[1].owner.start('node --config node.yaml');
  coordinator.start(aggregatorLine);
  await ask('training wait');
  await ask('training fetch');
  // A restart within a masked sum may cost its round, which then counts nobody.
  const [{ rounds }] = JSON.parse(coordinator.read('models/scaffold/metrics.json')).sites;
  expect(rounds).toBeGreaterThanOrEqual(10);
  const attendance = JSON.stringify(Array.from({ length: rounds }, () => [0, 1, 2, 3]));
  expect(readModel(coordinator, 'scaffold', 'weight', 'bias')).toEqual(closeTo(askPython(attendance)));
  await expect.poll(() => has(sites[3].owner, 'worker-03/models/scaffold/model.safetensors'), patiently).toBe(true);

  // Each update in the aggregator's journal is one that a site has logged as masked, and no figure has left a site.
  const releases = sites.flatMap(({ owner }, site) => readReleases(owner, site));
  const masked = new Set(releases.filter(({ what }) => what === 'masked update').map(({ sha256 }) => sha256));
  const journals = globSync('net/*/aggregator-00/data/journal/*.journal', { cwd: coordinator.folder });
  const received = journals.flatMap((path) => [...readJournal(join(coordinator.folder, path))]).flatMap(listUpdates);
  expect(new Set(received).size).toBeGreaterThanOrEqual(3 * 10 + 4 * rounds);
  expect(received.filter((digest) => !masked.has(digest))).toEqual([]);
  expect(releases.filter(({ training, what }) => training > 1 && what === 'metrics')).toEqual([]);
}, 600_000);
