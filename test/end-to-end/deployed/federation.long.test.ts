/** The files and commands of the hospitals in docs/learning/sites.md, from the packed package. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { streamOf } from '../../../src/ml/streams.ts';
import { findSection } from '../../docs/sections.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { needs, python, pythonPathWith } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { canHide, HiddenMachine } from './hidden-machines.ts';
import { linkPackage } from './packed-package.ts';

const page = readFileSync(join(repositoryRoot, 'docs/learning/sites.md'), 'utf8');
const guide = findSection(page, 'A federation of hospitals');
const [scenario, trainer, predictor] = [...guide.matchAll(/```(?:yaml|python)\n(.*?)```/gsu)].map(([, text]) => text!);

/** The guide's first command with these words. */
const command = (words: string) =>
  guide
    .split('\n')
    .find((line) => /^(?:npx|python3) /u.test(line) && line.includes(words))!
    .replace('npx orrery', '"$NODE" "$PACKAGE/bin/orrery.mjs"');

/** A site trains no round beyond the number in its file `gate`, so that the test decides when things happen. */
const gate = `import orrery_trainer, pathlib, time
def gated(job, *arrays, batches=orrery_trainer.Job.batches):
    while job.round > int(pathlib.Path("gate").read_text() or 0):
        time.sleep(0.05)
    return batches(job, *arrays)
orrery_trainer.Job.batches = gated
`;

function patients(count: number) {
  const random = streamOf(seedKey(count, 0));
  return Array.from({ length: count }, (_, row) => {
    const [age, pulse] = [30 + 50 * random(), 60 + 40 * random()];
    return { age, pulse, ward: 'abc'[row % 3]!, outcome: age + pulse + 5 * (row % 3) > 140 ? 'ill' : 'well' };
  });
}
type Patient = ReturnType<typeof patients>[number];

const columns = ['age', 'pulse', 'ward', 'outcome'] as const;
const table = (count: number, names: readonly (keyof Patient)[] = columns) =>
  [names, ...patients(count).map((patient) => names.map((name) => patient[name]))].join('\n');

/** The guide's network, computed without PyTorch. */
function diagnose(file: Uint8Array, { age, pulse, ward }: Patient) {
  const tensors = Object.fromEntries(readSafetensors(file).tensors.map(({ name, values }) => [name, values]));
  const dense = (layer: number, x: number[]) =>
    Array.from(tensors[`${layer}.bias`]!, (bias, row) =>
      x.reduce((sum, value, at) => sum + value * tensors[`${layer}.weight`]![row * x.length + at]!, bias),
    );
  const hidden = dense(0, [(age - 55) / 15, (pulse - 80) / 12, ...['a', 'b', 'c'].map((one) => Number(one === ward))]);
  const [well, ill] = dense(
    2,
    hidden.map((value) => Math.max(0, value)),
  );
  return ill! > well! ? 'ill' : 'well';
}

function machines() {
  const root = temporaryFolder();
  const installed = linkPackage(root);
  const interpreter = execFileSync(python, ['-c', 'import sys; print(sys.executable)'], { encoding: 'utf8' });
  const environment = {
    ...process.env,
    NODE: process.execPath,
    PACKAGE: installed,
    PATH: `${dirname(interpreter)}:${process.env['PATH']}`,
    PYTHONPATH: pythonPathWith(join(installed, 'sdk/python')),
    ORRERY_NODE_LOG: 'json',
  };
  const [hub, ...sites] = ['hub', 'north', 'south', 'east', 'west'].map(
    (name) => new HiddenMachine(join(root, 'machines', name), environment),
  );
  hub!.write({ 'hospitals.yaml': scenario!, 'train.py': trainer! });
  for (const name of readdirSync(root)) if (name !== 'machines') symlinkSync(join(root, name), join(hub!.folder, name));
  for (const count of [101, 102, 103]) hub!.write({ [`sites/${count}/patients.csv`]: table(count) });
  for (const [at, site] of sites.entries()) {
    site.write({
      'patients.csv': table(300 + 100 * at, at === 1 ? columns.toReversed() : columns),
      'new-patients.csv': table(50, ['ward', 'pulse', 'age']),
      'train.py': gate + trainer,
      'predict.py': predictor!,
      gate: '1',
    });
  }
  return { hub: hub!, sites };
}

const contentsOf = ({ folder }: HiddenMachine) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(folder, name)).isFile())
    .map((name) => readFileSync(join(folder, name)));

/** The models of both trainings. */
async function modelsAt(site: HiddenMachine, id: string): Promise<Buffer[]> {
  const files = ['hospitals', 'private'].map((name) => join(site.folder, id, 'models', name, 'model.safetensors'));
  await expect.poll(() => files.every((file) => existsSync(file)), patiently).toBe(true);
  const artifact = join(dirname(files[1]!), 'artifact.json');
  await expect.poll(() => existsSync(artifact), patiently).toBe(true);
  expect(readFileSync(artifact, 'utf8')).toContain('trainer');
  return files.map((file) => readFileSync(file));
}

async function expectPredictions(site: HiddenMachine, models: readonly Buffer[]): Promise<void> {
  const { stdout } = await site.run(command('predict.py'));
  expect(stdout.trim().split('\n')).toEqual(patients(50).map((patient) => diagnose(models[1]!, patient)));
  for (const model of models) {
    expect(patients(200).filter((one) => diagnose(model, one) === one.outcome).length).toBeGreaterThan(160);
  }
}

test('hospitals rehearse, train behind masks, grow, lose one, train privately and predict', async (context) => {
  needs(context, 'opacus');
  context.skip(!canHide(), 'this user cannot make mount namespaces');
  const { hub, sites } = machines();
  expect((await sites[0]!.run('ls ..')).stdout).toBe('north\n');
  const runWithoutWarning = async (line: string) => {
    const { stdout, stderr } = await hub.run(line);
    expect(stderr).not.toMatch(/warning/iu);
    return stdout;
  };
  expect(await runWithoutWarning(`${command('orrery run')} --no-report`)).toContain('verdict=pass');

  await hub.run('rm -r sites runs');
  await runWithoutWarning(`${command('deploy').replace('hub.example.org', '127.0.0.1')} --port ${await freeRange(6)}`);
  const hubNodes = ['aggregator-00', 'bootstrap-00', 'client-00'].map((id) =>
    hub.start(`env PATH=/nowhere ${command('node.yaml').replace('node.yaml', `net/127.0.0.1/${id}/node.yaml`)}`),
  );
  for (const node of hubNodes) await node.says(/listening on/u);
  const closed = (round: number, attendance: number) =>
    hubNodes[0]!.says(new RegExp(`^(?=.*round-closed)(?=.*"round":${round}\\b).*"attendance":${attendance}\\b`, 'mu'));
  const admit = async (at: number, from: string) => {
    const name = `worker-0${at}.invitation`;
    sites[at]!.write({ [name]: readFileSync(join(hub.folder, from, name)) });
    await sites[at]!.run(command('node join').replace('worker-00.invitation', name));
    return sites[at]!.start(command('node.yaml'));
  };
  const siteNodes = await Promise.all([0, 1, 2].map((at) => admit(at, 'net/invitations')));
  await closed(1, 3);

  await hub.run(command('node invite'));
  siteNodes.push(await admit(3, '.'));
  await hubNodes[0]!.says(/worker-admitted.*worker-03/u);
  await siteNodes[3]!.says(/shard-stored/u);
  for (const site of sites) site.write({ gate: '4' });
  await closed(4, 4);
  expect((await hub.run(command('training list'))).stdout).toMatch(/hospitals.*running/u);

  await siteNodes[1]!.kill();
  // After the last round each site trains a model on its rows alone, and numbers the stages of that training as rounds.
  for (const site of sites) site.write({ gate: '1000' });
  await closed(6, 3);
  await runWithoutWarning(command('training submit'));
  siteNodes.push(sites[1]!.start(command('node.yaml')));
  const models = await Promise.all(sites.map((site, at) => modelsAt(site, `worker-0${at}`)));
  for (const ofSite of models) expect(ofSite).toEqual(models[0]);
  await expectPredictions(sites[0]!, models[0]!);

  for (const node of [...siteNodes, ...hubNodes]) await node.kill();
  await hub.run('rm node_modules');
  const key = readFileSync(join(sites[0]!.folder, 'worker-00/identity.pem'), 'utf8').split('\n')[1]!;
  const rows = patients(300)
    .slice(0, 20)
    .flatMap(({ age, pulse }) => [
      String(age),
      Buffer.from(Float32Array.of((age - 55) / 15, (pulse - 80) / 12).buffer),
    ]);
  const secretsAt = (machine: HiddenMachine) =>
    contentsOf(machine).flatMap((file) => [key, ...rows].filter((secret) => file.includes(secret)));
  expect(secretsAt(sites[0]!)).toEqual(expect.arrayContaining([key, rows[0]]));
  expect([hub, ...sites.slice(1)].flatMap(secretsAt)).toEqual([]);
});
