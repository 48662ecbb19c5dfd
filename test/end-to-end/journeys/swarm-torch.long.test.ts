/** Sites train a PyTorch model without a server, from the package, against Opacus and plain loops. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { outputOf } from '../../support/outside-programs.ts';
import { patiently } from '../../support/patience.ts';
import { needs, python } from '../../support/python.ts';
import { epsilonsOfOpacus } from './opacus.ts';
import {
  deploySites,
  expectOneModel,
  modelFileOf,
  privacy,
  scenarioWith,
  sizes,
  verifyArtifact,
  writeRows,
} from './swarm-sites.ts';
import { prepareUsers, type User } from './user.ts';

const createBareUser = prepareUsers();
const script = join(import.meta.dirname, 'swarm-sites.py');
const trainer = `"${python}" train.py serve`;
/** The trainer logs all its steps, and would also log those of a model that its site trains alone. */
const training = { trainer, trainAlone: 'never' };

const startPeer = (owner: User) =>
  owner.start(['node', '--config', 'peer/node.yaml', '--site', 'rows', '--trainer', trainer]);

function createUser(): User {
  const user = createBareUser();
  user.write('train.py', readFileSync(script, 'utf8'));
  user.write('steps.log', '');
  return user;
}

test('swarm: through a kill, ε is that of Opacus for the steps really taken (needs Opacus)', async (context) => {
  needs(context, 'opacus');
  const owners = await deploySites(createUser, 2, { ...training, privacy, siteMetrics: 'local' });
  const stepsTaken = () => owners.map((owner) => owner.read('steps.log').length);

  // The leader dies after the last step of its second round.
  const killed = owners[0]!;
  killed.write('hold-8', '');
  const nodes = owners.map(startPeer);
  await expect.poll(stepsTaken, patiently).toEqual([8, 8]);
  process.kill(nodes[0]!.pid, 'SIGKILL');
  rmSync(join(killed.folder, 'hold-8'));
  await nodes[0]!.ended;
  await expectOneModel(owners, nodes.with(0, startPeer(killed)));

  expect(stepsTaken()).toEqual([16, 12]);
  const ofOpacus = epsilonsOfOpacus([[privacy.noiseMultiplier, 0.25, 16]])[0]!;
  for (const owner of owners) expect(Math.abs((await verifyArtifact(owner, 16)) / ofOpacus - 1)).toBeLessThan(0.01);
});

/** Trains live by DiLoCo, and gives the model's file and the folders of the rows. */
async function trainLive(): Promise<string[]> {
  const owners = await deploySites(createUser, 2, training);
  await expectOneModel(owners, owners.map(startPeer));

  const { evaluation } = JSON.parse(owners[0]!.read('peer/data/metrics.json'));
  expect(evaluation).toMatchObject({ sites: 2, samples: 60 });
  expect(evaluation.accuracy).toBeGreaterThan(0.85);
  return [modelFileOf(owners[0]!), ...owners.map(({ folder }) => join(folder, 'rows'))];
}

/** Simulates synchronous steps on rows that only the trainers know. Gives the model's file and the rows' folders. */
async function simulateOnOwnRows(): Promise<string[]> {
  const user = createUser();
  const ownRows = { trainer: `${trainer}_own_rows`, sites: { folder: 'sites' }, label: undefined };
  const steps = { method: 'synchronous', optimizer: 'sgd', localSteps: undefined, batch: Math.max(...sizes) };
  user.write('clinics.yaml', scenarioWith(sizes.length, { ...ownRows, ...steps }));
  for (const site of sizes.keys()) writeRows(user, `sites/${site}`, site);
  await user.run('run clinics.yaml --out run --no-report');
  return ['run/model.safetensors', ...sizes.map((_, site) => `sites/${site}`)].map((path) => join(user.folder, path));
}

test('swarm: without noise, DiLoCo and synchronous steps give the weights of plain loops (needs PyTorch)', async (context) => {
  needs(context, 'torch');
  const trainings = { diloco: await trainLive(), synchronous: await simulateOnOwnRows() };
  const distances = JSON.parse(outputOf(python, ['-B', script, 'distances', JSON.stringify(trainings)]));
  expect(distances.diloco).toBeLessThan(1e-5);
  expect(distances.synchronous).toBeLessThan(1e-5);
});
