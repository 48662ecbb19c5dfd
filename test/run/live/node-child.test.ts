/** A process of a live run that fails or is gone: the run learns of it in words, and goes on itself. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { unconducted } from '../../../src/live/node/host/orders.ts';
import { NodeChild } from '../../../src/run/live/node-child.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** A process without a network: it ends as soon as it has read its code. */
function lostChild(died: (words: string) => void): NodeChild {
  const folder = temporaryFolder();
  return new NodeChild(
    { networkFile: join(folder, 'network.cbor'), folder, pack: 1, isSoaked: false },
    { said: () => {}, died },
  );
}

test('a process that fails says by its last lines why', async () => {
  const { promise: died, resolve } = Promise.withResolvers<Error>();
  const child = lostChild(resolve);
  const started = child.ask({ kind: 'start', node: 'worker-00', secret: new Uint8Array(32), standing: unconducted });
  await expect(started).rejects.toThrow(
    /^its process ended with code 1; its last lines:\n[^]*ENOENT[^]*network\.cbor/u,
  );
  expect((await died).message).toContain('network.cbor');
  // Whoever asks later is not left waiting.
  await expect(child.ask({ kind: 'stop', node: 'worker-00' })).rejects.toThrow('its process ended with code 1');
});

test('what is said to a process that is dying ends nobody else', async () => {
  const child = lostChild(() => {});
  const dead = child.kill();
  // While this process waits for another one, the system ends the child, and tells so later than it refuses messages
  // for it.
  execFileSync(process.execPath, ['--eval', '']);
  child.tell({ kind: 'order', node: 'worker-00', order: { kind: 'resume' } });
  await dead;
  await expect(child.leave()).resolves.toBeUndefined();
});

test('the process of a node keeps no memory for each of its threads', async () => {
  vi.stubEnv(
    'NODE_OPTIONS',
    '--import=data:text/javascript,console.error(process.env.MALLOC_ARENA_MAX);process.exit()',
  );
  onTestFinished(() => void vi.unstubAllEnvs());
  const { promise: died, resolve } = Promise.withResolvers<Error>();
  lostChild(resolve);
  expect((await died).message).toBe('its process ended with code 0; its last lines:\n  1');
});
