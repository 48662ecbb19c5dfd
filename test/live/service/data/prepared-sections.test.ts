/** Prepared sections are taken from a node's folder exactly where they are what would be made anew. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import {
  preparedFileName,
  preparedSections,
  type PreparedSections,
} from '../../../../src/live/service/start/load-node.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

it('they are made once for each key, and again where the disk has changed them', () => {
  const folder = join(temporaryFolder(), 'nodes', 'worker-00');
  let made = 0;
  const prepare = (blobs: BlobStore): PreparedSections['sections'] => {
    made += 1;
    return { training: { shard: blobs.put(new Uint8Array([1, 2, made])) } };
  };
  const first = preparedSections(folder, 'calm', prepare);
  const again = preparedSections(folder, 'calm', prepare);
  expect(made).toBe(1);
  expect(again.sections).toEqual(first.sections);
  expect(again.shared.save()).toEqual(first.shared.save());

  preparedSections(folder, 'another scenario', prepare);
  expect(made).toBe(2);
  const file = join(folder, preparedFileName);
  const bytes = readFileSync(file);
  bytes[bytes.length - 1]! ^= 1;
  writeFileSync(file, bytes);
  preparedSections(folder, 'another scenario', prepare);
  expect(made).toBe(3);
});
