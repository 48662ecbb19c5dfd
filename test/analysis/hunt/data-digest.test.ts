import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { planOf, writeScenario } from './hunts.ts';

async function digestWith(firstX) {
  const folder = temporaryFolder();
  const rows = Array.from({ length: 60 }, (_, row) => `${row === 0 ? firstX : (row * 7) % 11},${row % 2}`);
  writeFileSync(join(folder, 'rows.csv'), ['x,label', ...rows].join('\n'));
  const training = { dataset: 'csv:rows.csv', model: 'softmax', rounds: 1 };
  const scenario = { name: 'table', nodes: { worker: 2 }, training, expect: [{ eventually: 'training finished' }] };
  return (await planOf(writeScenario(folder, scenario), '1..1')).scenarios[0].digest;
}

test('a hunt reuses the runs of a table with the same content, and none after one cell has changed', async () => {
  const first = await digestWith(3);
  expect(await digestWith(3)).toBe(first);
  expect(await digestWith(4)).not.toBe(first);
});
