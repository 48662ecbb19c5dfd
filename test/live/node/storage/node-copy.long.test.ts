import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { copyStorage } from '../../../../src/live/node/storage/node-copy.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

it('a copy of a node that writes without a pause has the records and the vault of one instant', async () => {
  const folder = temporaryFolder();
  const child = spawn(process.execPath, [join(import.meta.dirname, 'busy-node.ts'), folder], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    await once(child.stdout, 'data');
    for (const seen = new Set<number>(); seen.size < 200;) {
      const { records, vault } = copyStorage(folder).stored;
      expect([0, 1]).toContain((records['number'] as number) - (vault['number'] as number));
      seen.add(vault['number'] as number);
    }
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
});
