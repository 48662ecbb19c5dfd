import { join } from 'node:path';
import { expect, it } from 'vitest';
import { NodeRefused } from '../../../src/live/service/node-refused.ts';
import { runNode } from '../../../src/live/service/run-node.ts';
import { writeLiveNetwork } from '../../support/live/live-network-folder.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it('a program runs a node until its signal, and can then run it again', async () => {
  const { folder } = await writeLiveNetwork(temporaryFolder(), { settings: { log: 'text', logLevel: 'info' } });
  const config = join(folder, 'bootstrap-00.yaml');
  for (let run = 0; run < 2; run += 1) {
    const stop = new AbortController();
    const write = (line: string): void => {
      if (line.includes('listening on')) stop.abort();
    };
    expect(await runNode({ config, environment: {}, write, signal: stop.signal })).toEqual({
      how: 'stopped',
      words: '',
    });
  }
});

it('a wrong setting is a refusal that names it', async () => {
  const running = runNode({ config: join(temporaryFolder(), 'missing.yaml'), environment: {} });
  await expect(running).rejects.toThrow(NodeRefused);
  await expect(running).rejects.toThrow('missing.yaml');
});
