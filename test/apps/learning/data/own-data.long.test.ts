/** The examples of docs/learning/data.md, through the command line. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { orreryHere } from '../../../support/orrery-here.ts';
import { fixture, folderWith, range } from './own-data.ts';

const manual = readFileSync(join(import.meta.dirname, '../../../../docs/learning/data.md'), 'utf8');
const homes = (from: number): string =>
  `size,age,town,price\n${range(90)
    .map((row) => [from + row, row % 7, `t${row % 3}`, 3000 * (from + row) - 900 * (row % 7)])
    .join('\n')}`;
const photos = range(30).map((index) =>
  index % 2 === 0
    ? [`photos/site-${index % 3}/cat/${index}.png`, fixture('small.png')]
    : [`photos/site-${index % 3}/dog/${index}.jpg`, fixture('grey.jpg')],
);

/** A project whose scenario has the line of the manual that names a data set. */
function project(dataset: string, goal: string): { folder: string; orrery: (line: string) => Promise<string> } {
  const training = manual.split('\n').find((line) => line.startsWith(`training: { dataset: "${dataset}"`))!;
  const scenario = [
    'name: own',
    'nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }',
    training.replace(/ \}$/u, ', rounds: 10 }'),
    'expect:',
    '  - sometimes: the committee took a checkpoint',
    `  - eventually: { ${goal}, within: 10 rounds }`,
  ];
  const folder = folderWith({
    ...Object.fromEntries(photos),
    'own.yaml': scenario.join('\n'),
    'homes.csv': homes(40),
    'sold.csv': homes(45),
    'x.npy': fixture('x.npy'),
    'y.npy': fixture('y.npy'),
    'scans.npz': fixture('keras.npz'),
  });
  const orrery = async (line: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await orreryHere(line.split(' '), { folder });
    expect(exitCode, stdout + stderr).toBe(0);
    return stdout;
  };
  return { folder, orrery };
}

it.each([
  ['images:photos', 'accuracy: ">= 1"'],
  ['csv:homes.csv', 'loss: "<= 0.05"'],
  ['numpy:scans.npz', 'loss: ">= 0"'],
  ['numpy:x.npy', 'loss: ">= 0"'],
])('%s reaches %s, and is replayed when the data are gone', async (dataset, goal) => {
  const { folder, orrery } = project(dataset, goal);
  const ran = await orrery('run own.yaml --out kept');
  for (const name of ['photos', 'homes.csv', 'sold.csv', 'x.npy', 'y.npy', 'scans.npz']) {
    rmSync(join(folder, name), { recursive: true });
  }
  expect(await orrery('replay kept')).toContain(/[0-9a-f]{8}/u.exec(ran)![0]);
});

it.each(['hunt own.yaml --seeds 1..2 --jobs 1', 'run own.yaml --world memory'])(
  'folders of images are learned in: %s',
  async (line) => {
    expect(await project('images:photos', 'accuracy: ">= 1"').orrery(line)).toMatch(/hunt=clean|verdict=pass/u);
  },
);

it('data show takes plain paths, and has a worker for each client', async () => {
  const { folder, orrery } = project('images:photos', '');
  const flags = '--label price --predict numbers --partition column --partition-by town';
  const lines = (await orrery(`data show ${join(folder, 'homes.csv')} --test-data sold.csv ${flags}`))
    .trim()
    .split('\n');
  expect(lines).toHaveLength(4);
  expect(lines.slice(0, 2)).toEqual(['worker\tsamples\tmean of price\tclients', 'worker-00\t30\t247890\tt0']);
  expect(JSON.parse(await orrery('data show photos --partition files --image-size 4x6 --json'))).toMatchObject({
    shape: [3, 4, 6],
    classes: [{ name: 'cat' }, { name: 'dog' }],
    shares: range(3).map((site) => ({ clients: [`site-${site}`] })),
  });
  expect(
    JSON.parse(await orrery('data show x.npy --label y.npy --test-data x.npy --test-label y.npy --json')),
  ).toMatchObject({ scales: { features: { means: [7.5, 8.5, 9.5] }, targets: null } });
});
