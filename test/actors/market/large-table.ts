/** A made-up table on which two hidden layers have half a million weights. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { seedKey } from '../../../src/kernel/draws.ts';
import { drawBetween, streamOf } from '../../../src/ml/streams.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** With 64 columns and two classes they have 502,452 weights. */
export const largeLayers = [700, 650];

/** Writes wide.csv, whose label `y` shifts all 64 columns, and returns its folder. */
export function writeWideTable(): string {
  const stream = streamOf(seedKey(1, 0));
  const columns = Array.from({ length: 64 }, (_, column) => `x${column}`);
  const rows = Array.from({ length: 160 }, (_, row) => [
    ...columns.map(() => (drawBetween(stream, -1, 1) + (row % 2)).toFixed(3)),
    row % 2 === 0 ? 'low' : 'high',
  ]);
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'wide.csv'), [[...columns, 'y'], ...rows].join('\n'));
  return folder;
}
