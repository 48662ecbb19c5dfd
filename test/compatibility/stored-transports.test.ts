/** The files that `orrery tunnel init` wrote at version 1, and the records of a mix's replay tags at version 1. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { loadEnd } from '../../src/apps/tunnels/configuration.ts';
import { fromHex } from '../../src/kernel/bytes.ts';
import { appendTag, restoreLog } from '../../src/protocols/mixnet/tag-log.ts';

const stored = (end: string) => fileURLToPath(new URL(`stored/tunnel/${end}.yaml`, import.meta.url));

it('reads both ends of a tunnel', async () => {
  const routes = [
    { address: 'websocket://127.0.0.1:8443/feed', shaping: 'none' },
    { address: 'h2://127.0.0.1:8444/feed' },
  ];
  expect(await loadEnd(stored('client'), 'client')).toMatchObject({
    routes,
    profile: '1.2',
    policy: 'adaptive',
    probeEvery: 15_000,
  });
  expect(await loadEnd(stored('server'), 'server')).toMatchObject({
    routes,
    target: '127.0.0.1:8000',
    clients: [{ name: 'client' }],
  });
});

it('a mix refuses the tags that it stored', () => {
  const { log, unsafe } = restoreLog({ 'mix-tags/1/7.0/0': fromHex('0123456789abcdeffedcba9876543210') }, []);
  const answers = ['0123456789abcdef', 'fedcba9876543210', '0123456789abcdee'].map((tag) =>
    appendTag(log, '7.0', tag, 100),
  );
  expect([unsafe, ...answers]).toEqual([[], 'replayed', 'replayed', expect.any(Object)]);
});
