/** Owners in separate folders approve and run a user's own roles, live from the package, as the guide tells them. */
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readFiles } from '../../docs/examples.ts';
import { readGuide } from '../../docs/reader.ts';
import { outputOf } from '../../support/outside-programs.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { epsilonsOfOpacus } from './opacus.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();
const guideFiles = Object.fromEntries(readFiles(readGuide('learning/sites')));
const inPython = (...words: unknown[]) =>
  JSON.parse(outputOf(python, ['-B', join(import.meta.dirname, 'own-sites.py'), ...words.map(String)]));

/** The role file imports this one, which leaves a marker in the folder of whoever loads it. */
const marking = "import { writeFileSync } from 'node:fs';\nwriteFileSync('loaded', '');\n";
const roles = `import './marking.ts';\n${readFileSync(join(import.meta.dirname, 'own-sites-roles.ts'), 'utf8')}`;
const hasLoaded = (owner: User): boolean => existsSync(join(owner.folder, 'loaded'));

const serverFolder = 'net/127.0.0.1/hub-00';
const startSite = (owner: User) => owner.start('node --config node.yaml');

/** Each owner exports its table. The coordinator deploys the guide's scenario with its own roles, and sends the files. */
async function prepare(count: number, options: object): Promise<{ coordinator: User; owners: User[] }> {
  const [coordinator, owners] = [createUser(), Array.from({ length: count }, createUser)];
  for (const { folder } of owners) for (const name of ['site', 'data']) mkdirSync(join(folder, name));
  const sites = inPython('export', ...owners.map(({ folder }) => join(folder, 'site')));

  const study = parse(guideFiles['study.yaml']!);
  coordinator.write('roles.ts', roles);
  coordinator.write('marking.ts', marking);
  coordinator.write('study.yaml', {
    ...study,
    roles: { hub: './roles.ts', clinic: './roles.ts' },
    nodes: { hub: 1, clinic: count },
    training: { ...study.training, label: 'diagnosis', sites },
    extrapolation: options,
  });
  await coordinator.run(`deploy study.yaml --target systemd --out net --port ${await freeRange(2 * count + 2)}`);

  const roster = coordinator.read('net/127.0.0.1/roster.json');
  for (const [index, owner] of owners.entries()) {
    const { id, addresses } = JSON.parse(roster).nodes[index];
    for (const file of ['study.yaml', 'roles.ts', 'marking.ts']) owner.write(file, coordinator.read(file));
    owner.write('roster.json', roster);
    copyFileSync(join(coordinator.folder, `net/keys/${id}.pem`), join(owner.folder, 'data/identity.pem'));
    owner.write('node.yaml', { ...parse(guideFiles['node.yaml']!), id, listen: addresses, control: 'off' });
  }
  return { coordinator, owners };
}

/** Copies the line that the review prints into the guide's policy. */
async function approve(owner: User, changes: object = {}): Promise<string> {
  const review = await owner.run('privacy review study.yaml');
  const line = parse(/^roles: .*/mu.exec(review)![0]);
  owner.write('site/policy.yaml', { ...parse(guideFiles['policy.yaml']!), ...line, ...changes });
  return review;
}

async function expectRefusal(owner: User, reason: string): Promise<void> {
  expect(await startSite(owner).ended).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(reason) });
}

const readSpending = async (owner: User) => (await owner.runForJson<any>('privacy spent data')).site;

async function stop(...nodes: ReturnType<typeof startSite>[]): Promise<void> {
  for (const { pid } of nodes) process.kill(pid);
  for (const { ended } of nodes) await ended;
}

test('own roles at sites: owners train through two kills, and changed code, a spent budget and other columns each stop a site (needs opacus)', async (context) => {
  for (const name of ['pandas', 'sklearn', 'opacus']) needs(context, name);
  const { coordinator, owners } = await prepare(4, { stallAt: 4 });
  const [north, east, frugal, untidy] = owners as [User, User, User, User];

  // Neither a missing policy nor an earlier one approves anything, and the review runs nothing.
  await expectRefusal(north, 'its policy approves none');
  north.write('site/policy.yaml', 'person: patient_id');
  await expectRefusal(north, 'orrery privacy review study.yaml');
  for (const owner of owners) {
    const review = await approve(owner, owner === frugal ? { epsilonMax: 1.5 } : {});
    expect(review).toMatch(/marking\.ts.*roles\.ts.*imports node:fs.*train, .*evaluate, /su);
  }

  // The change is in a file that the role file only imports.
  east.write('marking.ts', `${marking}\n`);
  await expectRefusal(east, 'that code has changed since its owner approved it');
  east.write('marking.ts', marking);
  expect(owners.filter(hasLoaded)).toEqual([]);

  for (const file of ['site/train.csv', 'site/test.csv']) untidy.write(file, untidy.read(file).replace('radius', 'r'));

  // The first two sites have paid for round 4 when one of them and the server are killed.
  const sites = owners.map(startSite);
  const startServer = () => coordinator.start(`node --config ${serverFolder}/node.yaml --log text`);
  const server = startServer();
  await server.waitFor(/stalled round=4/u);
  expect(owners.map(hasLoaded)).toEqual([true, true, true, true]);
  for (const { pid, ended } of [sites[0]!, server]) {
    process.kill(pid, 'SIGKILL');
    await ended;
  }
  sites[0] = startSite(north);
  const { exitCode, stderr } = await startServer().ended;
  expect(exitCode, stderr).toBe(0);
  expect(stderr.match(/(?<=round-finished round=)\d/gu)).toEqual(expect.arrayContaining(['4', '5', '6']));
  for (const site of sites.slice(0, 3)) await site.waitFor(/wrote the model of round 6/u);
  await sites[2]!.waitFor(/privacy budget for all trainings is spent/u);
  await sites[3]!.waitFor(/site-refused.*radius/u);
  expect(untidy.read('data/releases.jsonl')).not.toContain('"what":"update"');
  await stop(...sites);

  const model = join(coordinator.folder, serverFolder, 'data/model.safetensors');
  const { pooled, accuracy, atSites } = inPython('score', model);
  expect(pooled).toBeGreaterThan(0.9);
  // The noise is fresh in each run. Always guessing "benign" gives 0.65.
  expect(accuracy).toBeGreaterThan(0.8);
  const withRows = [north, east, frugal];
  for (const [index, owner] of withRows.entries()) {
    expect(readFileSync(join(owner.folder, 'data/model.safetensors'))).toEqual(readFileSync(model));
    await expect.poll(() => existsSync(join(owner.folder, 'data/comparison.json')), patiently).toBe(true);
    expect(JSON.parse(owner.read('data/comparison.json')).figures.federated.accuracy).toBeCloseTo(atSites[index], 9);
  }
  expect(JSON.parse(coordinator.read(`${serverFolder}/data/metrics.json`)).evaluation).toMatchObject({ sites: 3 });

  // The killed site has paid twice for round 4, and the artifact states all eight trainings that the budget allows.
  const spendings = await Promise.all(withRows.map(readSpending));
  expect(spendings.map(({ unit, charges }) => [unit, charges[0].steps])).toEqual(
    [70, 60, 20].map((n) => ['person', n]),
  );
  expect(spendings[2].spent).toBeLessThan(1.5);
  const artifact = JSON.parse(coordinator.read(`${serverFolder}/data/artifact.json`));
  const ofOpacus = epsilonsOfOpacus(
    [70, 60, 20, 80].map((steps) => [artifact.noiseMultiplier, artifact.samplingRate, steps]),
  );
  const stated = [...spendings.map(({ spent }) => spent), artifact.epsilon];
  expect(stated).toEqual(ofOpacus.map((epsilon) => expect.closeTo(epsilon - 0.01, 2)));
  expect(artifact).toMatchObject({ private: true, budget: 3 });
  expect(await north.run('privacy verify data/artifact.json')).toMatch(/is intact.*owner has approved/su);

  const released = north.read('data/releases.jsonl').match(/(?<="what":"update","round":)\d/gu);
  expect(released).toEqual(['1', '2', '3', '4', '4', '5', '6']);
});
