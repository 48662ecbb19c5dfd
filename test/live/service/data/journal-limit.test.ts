/** Journals stay within their limit with large records and large entries, and every life does some work. */
import { mkdirSync, readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { InputEvent } from '../../../../src/kernel/contract.ts';
import { journalPath } from '../../../../src/live/node/storage/journals.ts';
import { JournalLimit } from '../../../../src/live/service/data/journal-limit.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const [journalMax, entryBytes] = [100_000, 5_000];

/** Four lives of a node that takes an input every 50 ms. */
async function livesWith(recordBytes: number) {
  const folder = temporaryFolder();
  const journals = join(folder, 'journal');
  mkdirSync(journals);
  const seen = { bytesMax: 0, inputs: [0, 0, 0, 0], warnings: Array<string>() };
  const node = { life: 0, at: 0 };
  const limit = new JournalLimit(
    folder,
    journalMax,
    0.99,
    () => void (node.life += 1),
    (line) => seen.warnings.push(line),
  );
  const step = async (event: InputEvent, bytes: number): Promise<void> => {
    const [path, at] = [journalPath(folder, node.life), (node.at += 50_000)];
    truncateSync(path, statSync(path).size + bytes);
    limit.wrote({ entry: 'input', at, number: 0, cause: null, input: { at, mono: at, dice: 0, event } });
    limit.settled();
    const allBytes = readdirSync(journals).reduce((sum, name) => sum + statSync(join(journals, name)).size, 0);
    seen.bytesMax = Math.max(seen.bytesMax, allBytes);
    await setImmediate();
  };
  for (const incarnation of seen.inputs.keys()) {
    writeFileSync(journalPath(folder, incarnation), '');
    limit.wrote({
      entry: 'life',
      at: node.at,
      node: 'store-00',
      role: 'store',
      incarnation,
      configuration: '',
      code: '',
    });
    // The keys of all records are journaled before the first step.
    await step({ type: 'start' }, recordBytes / 2);
    await step({ type: 'restored', records: {}, damaged: [] }, recordBytes / 2);
    while (node.life === incarnation) {
      seen.inputs[incarnation]! += 1;
      await step({ type: 'saved', key: 'a', ticket: '' }, entryBytes);
    }
  }
  return seen;
}

test.each([0, journalMax / 4])('with records of %i bytes, the journals keep their limit', async (recordBytes) => {
  expect(await livesWith(recordBytes)).toMatchObject({ bytesMax: journalMax, warnings: [] });
});

test('with more records than the limit, they take four times their size, and the operator is warned', async () => {
  const seen = await livesWith(2 * journalMax);
  expect(seen).toMatchObject({ bytesMax: 8 * journalMax, inputs: [40, 40, 40, 40] });
  expect(seen.warnings[0]).toContain('more than journalMax');
});
