/** Sites whose enrolled rows have nothing to do with the public data set. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clinic, PrivateProject } from '../../support/learning/private-project.ts';
import { deployApart, startNode } from './compare.ts';

test('a site trains without a share of the public rows, and one with more rows than declared says so', async () => {
  const project = new PrivateProject();
  project.write('package.json', '{}');
  project.write('public.csv', 'age,label\n20,low\n');
  project.write('test.csv', 'age,label\n20,low\n60,high\n');
  project.write('rows.csv', 'age,label\n21,low\n22,low\n61,high\n');
  project.write(
    'clinic.yaml',
    clinic({
      testData: 'test.csv',
      privacy: undefined,
      rounds: 1,
      quorum: '100%',
      joinTimeout: 'off',
      roundTimeout: 'off',
      suspectAt: 'off',
      // Masks would hide the weights of the updates.
      secureAggregation: 'off',
      consent: { rows: 'enrolled', rowsAt: { 'worker-00': 2, 'worker-01': 9 } },
    }),
  );
  await project.consent('ada');
  const machines = await deployApart(project, 'clinic.yaml');
  for (const [id, machine] of machines) {
    for (const name of ['public.csv', 'test.csv']) cpSync(project.path(name), join(machine, name));
    if (!id.startsWith('worker')) continue;
    await project.output(
      `privacy enrol clinic.yaml ${join(machine, id, 'data')} --consent consents.jsonl --rows rows.csv`,
    );
  }
  const nodes = new Map(Array.from(machines, ([id, machine]) => [id, startNode(project, id, machine)]));
  const aggregator = nodes.get('aggregator-00')!;
  await aggregator.says(({ message }) => ['training-finished', 'training-stopped', 'share-empty'].includes(message));
  const counted = aggregator.lines.filter(({ message }) => message === 'update-counted');
  expect(Object.fromEntries(counted.map(({ data }) => [data!['worker'], data!['samples']]))).toEqual({
    'worker-00': 2,
    'worker-01': 3,
  });
  await Promise.all(Array.from(nodes.values(), (node) => node.signal('SIGTERM')));
  const message = expect.stringContaining('only 2 of 3 enrolled rows count');
  expect(nodes.get('worker-00')!.lines).toContainEqual(expect.objectContaining({ level: 'warn', message }));
});
