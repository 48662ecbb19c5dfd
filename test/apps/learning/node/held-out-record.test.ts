/** Whatever changes at a site during a training, it scores the model on no row that it has trained on. */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { SiteNode } from '../../../../src/apps/learning/node/complete-node.ts';
import { beginHeldOut, watchHeldOut } from '../../../../src/apps/learning/node/held-out-record.ts';
import { ReleaseLog } from '../../../../src/apps/learning/node/release-log.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { decodeDataset } from '../../../../src/ml/data/dataset.ts';
import { parameterCount } from '../../../../src/ml/models/models.ts';
import { asTrainedSection, trainedModelFile } from '../../../../src/protocols/learning/training/provenance.ts';
import { siteDataOf, type SiteOptions } from '../../../../src/protocols/learning/training/site-options.ts';
import { Project, scenarioOf } from '../../../deploy/project.ts';

const data = 'net/127.0.0.1/worker-00/data';
const hundred = [...Array(100).keys()];

/** Each row has a dose of its own. With `rowsEach`, a column identifies the persons. */
function tableOf(doses: readonly number[], rowsEach?: number): string {
  const idOf = (dose: number): string => (rowsEach === undefined ? '' : `,p${Math.floor(dose / rowsEach)}`);
  const rows = doses.map((dose) => `${dose},${dose % 2 ? 'ill' : 'well'}${idOf(dose)}`);
  return [`dose,outcome${rowsEach === undefined ? '' : ',patient_id'}`, ...rows].join('\n');
}

async function deploySite(table: string, more: object = {}) {
  const project = new Project();
  const sites = { classes: ['well', 'ill'], columns: { dose: { mean: 50, deviation: 32 } } };
  project.write(
    'small.yaml',
    scenarioOf({ training: { dataset: 'sites', label: 'outcome', model: 'softmax', sites, ...more } }),
  );
  project.write('site/rows.csv', table);
  await project.deploy('systemd');
  const config = 'net/127.0.0.1/worker-00/node.yaml';
  project.write(config, `${project.read(config)}site: ${JSON.stringify(project.path('site'))}\n`);

  const start = async () => {
    const { specification, network, siteReading, notes } = (await project.load('worker-00')) as SiteNode;
    const { train, test: heldOut } = siteDataOf(specification.config['training'] as SiteOptions);
    const dosesIn = (part: BlobRef | null): number[] => {
      const rows = part && decodeDataset(network.shared.get(part), 'rows');
      return rows !== null && 'values' in rows ? [...rows.values] : [];
    };
    beginHeldOut(project.path(data), 1);
    const watcher = watchHeldOut(project.path(data), 1, () => siteReading!.source.heldOutKeys);
    const sendUpdate = (): void => watcher.wrote({ entry: 'observed', kind: 'update-sent', data: {} });
    return { trained: dosesIn(train), tested: dosesIn(heldOut), notes: notes.join('\n'), sendUpdate };
  };

  /** Ends the training, and deploys a further one that starts from its model. */
  const continueModel = async (): Promise<void> => {
    const section = asTrainedSection((await project.load('worker-00')).network.sections['training']!);
    const weights = new Uint8Array(4 * parameterCount(section.model));
    writeFileSync(project.path('first.safetensors'), trainedModelFile(section, weights));
    project.write(`${data}/last-site.json`, '{"format":1,"isReadByTrainer":false}');
    await project.run(`privacy reset ${data}`);
    await project.deploy('systemd', '--set training.start=first.safetensors');
  };
  return { project, start, continueModel };
}

test.each([
  ['one row more', tableOf(hundred), 'rows.csv', tableOf([100, ...hundred])],
  ['fewer persons', tableOf(hundred, 2), 'rows.csv', tableOf(hundred.slice(30), 2)],
  ['a larger share', tableOf(hundred, 2), 'policy.yaml', 'heldOut: 40%'],
  ['another unit', tableOf(hundred, 2), 'policy.yaml', 'person: off'],
])('after a restart with %s', async (_, table, file, text) => {
  const { project, start } = await deploySite(table);
  const first = await start();
  first.sendUpdate();
  project.write(`site/${file}`, text);
  const second = await start();
  expect(second.tested.filter((dose) => first.trained.includes(dose))).toEqual([]);
  expect(second.notes).toContain('It may have trained on them earlier in this training.');
});

test('a restart, a change before the first update and a further training lose no held-out row', async () => {
  const { project, start } = await deploySite(tableOf(hundred.slice(10)));
  await start();
  project.write('site/rows.csv', tableOf(hundred));
  (await start()).sendUpdate();
  expect((await start()).tested).toHaveLength(20);

  project.write('site/rows.csv', tableOf(hundred.toReversed()));
  project.write(`${data}/last-site.json`, '{"format":1,"isReadByTrainer":false}');
  await project.run(`privacy reset ${data}`);
  expect((await start()).tested).toHaveLength(20);
});

test.each([
  ['masked update', 2, 0],
  ['masked update', 1, 20],
  ['refusal', 2, 20],
])('after a %s of 0.5.0, a site with %i rows a person scores on %i rows', async (what, rowsEach, scored) => {
  const { project, start } = await deploySite(tableOf(hundred, rowsEach));
  new ReleaseLog(project.path(data), 1).append({ what, round: 1 });
  const upgraded = await start();
  upgraded.sendUpdate();
  expect([upgraded.tested.length, (await start()).tested.length]).toEqual([scored, scored]);
});

test.each([
  ['one row more', tableOf(hundred), 'rows.csv', tableOf([100, ...hundred])],
  ['fewer persons', tableOf(hundred, 2), 'rows.csv', tableOf(hundred.slice(30), 2)],
  ['a larger share', tableOf(hundred, 2), 'policy.yaml', 'heldOut: 40%'],
])('in a further training with start and %s', async (_, table, file, text) => {
  const { project, start, continueModel } = await deploySite(table);
  const first = await start();
  first.sendUpdate();
  await continueModel();
  expect((await start()).tested).toEqual(first.tested);

  project.write(`site/${file}`, text);
  const second = await start();
  expect(second.tested.filter((dose) => first.trained.includes(dose))).toEqual([]);
  expect(second.notes).toContain('The model that training.start names may have been trained on them.');
});

test('after a training on all rows, a training with start scores the new persons', async () => {
  const { project, start, continueModel } = await deploySite(tableOf(hundred, 2));
  project.write('site/policy.yaml', 'heldOut: 0%');
  (await start()).sendUpdate();
  await continueModel();
  project.write('site/policy.yaml', 'heldOut: 20%');
  expect((await start()).tested).toEqual([]);

  project.write('site/rows.csv', tableOf([...Array(200).keys()], 2));
  const { tested } = await start();
  // The doses are scaled, and 100 is the first new one.
  expect(Math.min(...tested)).toBeGreaterThanOrEqual((100 - 50) / 32);
  expect(tested.length).toBeGreaterThanOrEqual(10);
});

test('the held-out rows with and without start never differ by fewer than personsMin persons', async () => {
  const { project, start, continueModel } = await deploySite(tableOf(hundred, 1));
  project.write('site/policy.yaml', 'person: patient_id\nheldOut: 40%\npersonsMin: 10');
  (await start()).sendUpdate();
  await continueModel();
  project.write('site/policy.yaml', 'person: patient_id\nheldOut: 41%\npersonsMin: 10');
  expect((await start()).tested).toHaveLength(31);
});

test.each([
  ['0.5.0', false],
  ['this version', true],
])('a private training that %s began has held-out rows: %s', async (_, isRecorded) => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 4, delta: 0.0001 };
  const { project, start } = await deploySite(tableOf(hundred), { privacy });
  if (isRecorded) await start();
  new ReleaseLog(project.path(data), 1).append({ what: 'masked update', round: 1 });
  (await start()).sendUpdate();
  expect((await start()).tested.length > 0).toBe(isRecorded);
});
