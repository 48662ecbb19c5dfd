/** Five sites train a PyTorch model without a server, from the package, against Opacus and a plain loop. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { outputOf } from '../../support/outside-programs.ts';
import { patiently } from '../../support/patience.ts';
import { needs, python } from '../../support/python.ts';
import {
  deploySites,
  expectOneModel,
  modelFileOf,
  privacy,
  scenarioWith,
  sizes,
  startPeer,
  verifyArtifact,
  writeRows,
} from './swarm-sites.ts';
import { installForFile, type User } from './user.ts';

const createBareUser = installForFile();
const script = join(import.meta.dirname, 'swarm-sites.py');
const trainer = `"${python}" train.py serve`;

function createUser(): User {
  const user = createBareUser();
  user.write('train.py', readFileSync(script, 'utf8'));
  user.write('steps.log', '');
  return user;
}

const inPython = (...words: string[]): number => Number.parseFloat(outputOf(python, ['-B', script, ...words]));

test('swarm: through a kill, ε is that of Opacus for the steps really taken (needs Opacus)', async (context) => {
  needs(context, 'opacus');
  const owners = await deploySites(createUser, { trainer, privacy, siteMetrics: 'local' });
  const stepsTaken = () => owners.map((owner) => owner.read('steps.log').length);

  // The leader dies after the last step of its second round.
  const killed = owners[0]!;
  killed.write('hold-8', '');
  const nodes = owners.map(startPeer);
  await expect.poll(stepsTaken, patiently).toEqual([8, 8, 8, 8, 8]);
  process.kill(nodes[0]!.pid, 'SIGKILL');
  rmSync(join(killed.folder, 'hold-8'));
  await nodes[0]!.ended;
  await expectOneModel(owners, nodes.with(0, startPeer(killed)));

  expect(stepsTaken()).toEqual([16, 12, 12, 12, 12]);
  const ofOpacus = inPython('epsilon', String(privacy.noiseMultiplier), '0.25', '16');
  for (const owner of owners) expect(Math.abs((await verifyArtifact(owner, 16)) / ofOpacus - 1)).toBeLessThan(0.01);
});

test('swarm: without noise, DiLoCo gives the weights of a plain loop (needs PyTorch)', async (context) => {
  needs(context, 'torch');
  const owners = await deploySites(createUser, { trainer });
  await expectOneModel(owners, owners.map(startPeer));

  const folders = owners.map(({ folder }) => join(folder, 'rows'));
  const distance = inPython('distance', 'diloco', modelFileOf(owners[0]!), ...folders);
  expect(distance).toBeLessThan(1e-5);
  const { evaluation } = JSON.parse(owners[0]!.read('peer/data/metrics.json'));
  expect(evaluation).toMatchObject({ sites: 5, samples: 150 });
  expect(evaluation.accuracy).toBeGreaterThan(0.85);
});

test('swarm: simulated synchronous steps count rows that only the trainers know (needs PyTorch)', async (context) => {
  needs(context, 'torch');
  const user = createUser();
  const ownRows = { trainer: `${trainer}_own_rows`, sites: { folder: 'sites' }, label: undefined };
  const steps = { method: 'synchronous', optimizer: 'sgd', localSteps: undefined, batch: Math.max(...sizes) };
  user.write('clinics.yaml', scenarioWith({ ...ownRows, ...steps }));
  for (const site of sizes.keys()) writeRows(user, `sites/${site}`, site);
  await user.run('run clinics.yaml --out run --no-report');

  const folders = sizes.map((_, site) => join(user.folder, `sites/${site}`));
  const distance = inPython('distance', 'synchronous', join(user.folder, 'run/model.safetensors'), ...folders);
  expect(distance).toBeLessThan(1e-5);
});
