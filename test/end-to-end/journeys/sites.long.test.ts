/** Four sites with untidy exports, live from the package, against pandas and scikit-learn on their pooled rows. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { outputOf } from '../../support/outside-programs.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { machines, startHub } from './hub.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();

const inPython = (...words: string[]) =>
  JSON.parse(outputOf(python, ['-B', join(import.meta.dirname, 'untidy-sites.py'), ...words]));

const exports = { north: 'visits', east: 'visits.csv', south: 'visits.parquet', west: 'visits.csv' };

/** No round closes without a site, however slow the machine is. */
const scenario = (columns: object, training: object) => ({
  name: 'wards',
  nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 },
  machines,
  training: {
    dataset: 'sites',
    label: 'outcome',
    sites: { classes: ['well', 'ill'], columns },
    quorum: '100%',
    roundTimeout: 'off',
    joinTimeout: 'off',
    secureAggregation: { stepTimeout: '10m' },
    ...training,
  },
  expect: [{ eventually: 'training finished' }],
});

/** The block that the statistics print for pasting. */
const printedColumns = (output: string): object => parse(output.split('For training.sites:\n')[1]!).columns;

async function joinSites(coordinator: User, owners: readonly User[]) {
  const sites = [];
  for (const [index, [name, path]] of Object.entries(exports).entries()) {
    const [owner, id] = [owners[index]!, `worker-0${index}`];
    if (name !== 'south') owner.write('policy.yaml', 'person: patient_id\nmasks: required\n');
    owner.write('my.invitation', coordinator.read(`net/invitations/${id}.invitation`));
    await owner.run(`node join my.invitation --site ${path}`);
    sites.push({ path, id, owner, node: owner.startShared('node --config node.yaml') });
  }
  return sites;
}

test('learning: untidy sites are told what is wrong, train, and predict from their files (needs pandas)', async (context) => {
  for (const name of ['pandas', 'pyarrow', 'sklearn']) needs(context, name);
  const owners = Object.keys(exports).map(() => createUser());
  const expected = inPython('export', ...owners.map(({ folder }) => folder));
  const coordinator = createUser();
  const submit = (line: string) => coordinator.run(`node training submit ${line} --wait --config net`);
  const fetchStatistics = async (folder: string) => {
    await coordinator.run(`node training fetch --out ${folder} --config net`);
    return JSON.parse(coordinator.read(`${folder}/statistics.json`));
  };

  // The coordinator knows the columns, but no scales.
  const unscaled = { age: 'number', creatinine: 'number', crp: 'number', icd: ['250', '401', '428'] };
  coordinator.write('look.yaml', scenario(unscaled, { statistics: 'columns' }));
  await coordinator.run(`deploy look.yaml --target systemd --invite worker --out net --port ${await freeRange(12)}`);
  await startHub(coordinator);
  const sites = await joinSites(coordinator, owners);
  const [, east, south, west] = sites;
  const firstLook = await coordinator.run('node training wait --config net');
  expect(firstLook.match(/(?<=Most values of )\w+/gu)).toEqual(['creatinine']);
  const guessed = printedColumns(firstLook);

  // A first training shows each owner what is wrong with its export.
  coordinator.write('first.yaml', scenario(guessed, { model: 'softmax', rounds: 1 }));
  await submit('first.yaml');
  await east!.node.waitFor(/rows are left out for gaps in "crp".*missing: fill/u);
  await south!.node.waitFor(/"patient_id" identifies the persons/u);
  await west!.node.waitFor(/column "creatinine" has the mean 11\d .*unit/u);

  west!.owner.write('visits.csv', west!.owner.read('mended.txt'));
  const columns = printedColumns(await submit('look.yaml'));
  const statistics = await fetchStatistics('looked');
  const pooled = (name: string) => statistics.columns.find((column: { name: string }) => column.name === name);
  for (const [name, [count, mean, deviation]] of Object.entries<number[]>(expected.columns)) {
    const near = (value: number | undefined) => expect.closeTo(value!, 9);
    expect(pooled(name)).toMatchObject({ count, mean: near(mean), deviation: near(deviation) });
  }
  expect(pooled('icd').categories.map(({ count }: { count: number }) => count)).toEqual(expected.codes);

  coordinator.write('train.yaml', scenario(columns, { model: 'softmax', rounds: 8, rate: 0.02, missing: 'fill' }));
  expect(await submit('train.yaml --set name=final')).not.toContain('declined');
  await coordinator.run('node training fetch --config net');
  await submit('train.yaml --set training.statistics=auc --set training.start=models/final/model.safetensors');
  const [{ positives, negatives, auc }] = (await fetchStatistics('measured')).classes;
  expect([positives, negatives]).toEqual(expected.heldOut);
  expect(expected.auc).toBeGreaterThan(0.8);
  expect(Math.abs(auc - expected.auc)).toBeLessThan(0.02);

  const models = sites.map(({ id, owner }) => join(owner.folder, id, 'models/final/model.safetensors'));
  await expect.poll(() => models.every((file) => existsSync(file)), patiently).toBe(true);
  const computed: number[][] = inPython('predict', ...models);
  for (const [index, { path, id, owner }] of sites.entries()) {
    const model = `${id}/models/final/model.safetensors`;
    const lines = (await owner.run(`data predict ${model} ${path} --keep visit`)).trim().split(/\r?\n/u);
    expect(lines[0]).toBe('row,visit,prediction,p(well),p(ill)');
    const rows = lines.slice(1).map((line) => line.split(',').slice(-4).map(Number));
    const predicted = rows.toSorted(([a], [b]) => a! - b!).map((row) => row.at(-1));
    expect(predicted).toEqual(computed[index]!.map((probability) => expect.closeTo(probability, 5)));
    expect(owner.read(`${id}/releases.jsonl`)).toMatch(
      /masked statistics of columns.*masked update.*masked statistics of auc/su,
    );
  }
});
