/** Codes such as NA and 250.10 in a CSV file, and the draft of sites for codes and counts. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { TrainerProject } from '../../../support/learning/trainer-project.ts';
import { folderWith, range, read } from './own-data.ts';

const rows = range(60).map((row) =>
  [
    ['EU', 'NA', 'APAC'][row % 3],
    ['250.1', '250.10', '401.9', '401.9'][row % 4],
    Number(row % 7 === 0),
    (row % 5) / 1e5,
    row % 2,
  ].join(),
);
const files = { 'a.csv': ['region,icd,falls,trace,label', ...rows, ',401.9,0,0,1'].join('\n') };
const dataset = 'csv:a.csv';
const [region, icd] = [
  ['APAC', 'EU', 'NA'],
  ['250.1', '250.10', '401.9'],
];

it('keeps the codes of verbatim columns, also for a training that starts from their model', async () => {
  const { encoding, notes } = await read({ dataset, verbatim: ['region', 'icd'] }, folderWith(files));
  expect(encoding!.columns!.map(({ texts }) => texts)).toEqual([region, icd, [], []]);
  expect(notes).toContain('1 of 61 rows are left out');
  expect(notes).not.toContain('verbatim');

  const start = writeSafetensors([], { 'orrery.encoding': JSON.stringify(encoding) });
  const next = await read(
    { dataset, start: 'start.safetensors' },
    folderWith({ ...files, 'start.safetensors': start }),
  );
  expect([next.encoding, next.notes]).toEqual([encoding, notes]);
});

it.each([
  ['region', region],
  ['icd', icd],
])('keeps the classes of %s', async (label, classes) => {
  expect((await read({ dataset, label, verbatim: [label] }, folderWith(files))).encoding!.outputs).toEqual(classes);
});

it('reads other columns as before, and names the key', async () => {
  const { encoding, notes } = await read({ dataset, categories: ['icd'] }, folderWith(files));
  expect(encoding!.columns!.map(({ texts }) => texts.length)).toEqual([2, 2, 0, 0]);
  expect(notes).toContain('"NA" is a gap: training.verbatim: ["region"]');
  expect(notes).toContain('"250.10" is read as "250.1": training.verbatim: ["icd"]');
});

it('drafts the codes, and widens only the scale of a count', async () => {
  const flags = ['--verbatim', 'region', '--verbatim', 'icd', '--sites', '--json'];
  const project = new TrainerProject({ trainer: undefined });
  const { stdout } = await project.orrery('data', 'show', join(folderWith(files), 'a.csv'), ...flags);
  const { format, columns } = JSON.parse(stdout).training.sites;
  expect(format).toBeUndefined();
  expect(columns).toMatchObject({
    region: { categories: region },
    icd,
    falls: { deviation: 1 },
    trace: { deviation: expect.closeTo(1.4e-5, 5) },
  });
});
