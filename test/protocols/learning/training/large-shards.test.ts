/** The defaults and limits that follow the size of a user's data. */
import { expect, test } from 'vitest';
import type { DefaultsInput } from '../../../../src/authoring/protocols/sections/section-defaults.ts';
import { decodeDataset, encodeDataset } from '../../../../src/ml/data/dataset.ts';
import { chooseWork, withAutomaticWork } from '../../../../src/protocols/learning/training/local-work.ts';
import { fitVirtualTime, virtualTimeDefaultUs } from '../../../../src/scenario/run-limits.ts';

const table = { dataset: 'csv:rows.csv', model: 'mlp', batch: 32, localEpochs: 2 };

function workOf(written: Record<string, string | number>, shardRows: number) {
  const input = { isWritten: ([, key]) => Object.hasOwn(written, key!) } as DefaultsInput;
  return chooseWork(withAutomaticWork({ ...table, ...written }, input), shardRows);
}

test.each([
  [{}, 16_000, { localEpochs: 2, batch: 32 }],
  [{}, 40_000, { localEpochs: 2, batch: 128 }],
  [{}, 1_000_000, { localEpochs: 1, batch: 256 }],
  [{ batch: 32 }, 1_000_000, { localEpochs: 1, batch: 32 }],
  [{ localEpochs: 2 }, 1_000_000, { localEpochs: 2, batch: 256 }],
  [{ localSteps: 5 }, 1_000_000, { localEpochs: 1, batch: 32 }],
  [{ text: 'review' }, 1_000_000, { localEpochs: 2, batch: 32 }],
  [{ dataset: 'images:cats' }, 1_000_000, { localEpochs: 2, batch: 32 }],
])('with %j and shards of %i rows, a round has %j', (written, shardRows, work) => {
  expect(workOf(written, shardRows)).toEqual(work);
});

test('only the default end of a run follows the size of its data', () => {
  const hourUs = virtualTimeDefaultUs;
  expect(fitVirtualTime(hourUs, 1_000_000)).toBe(hourUs);
  expect(fitVirtualTime(hourUs, 244_000_000)).toBe(15 * hourUs);
  expect(fitVirtualTime(2 * hourUs, 244_000_000)).toBe(2 * hourUs);
});

test('the rows of one digest are checked until they have passed once', () => {
  const shape = { channels: 1, height: 1, width: 1, classes: 2, labels: Uint8Array.of(0) };
  const [valid, invalid] = [1, Number.NaN].map((value) => encodeDataset({ ...shape, values: Float32Array.of(value) }));
  for (const _ of [1, 2]) expect(() => decodeDataset(invalid!, 'rows', 'a digest')).toThrow('value 0 is NaN');
  decodeDataset(valid!, 'rows', 'another digest');
  expect(decodeDataset(invalid!, 'rows', 'another digest').labels).toHaveLength(1);
});
