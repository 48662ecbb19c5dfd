/** Version 1 of the files of `orrery tunnel init`, of a mix's replay tags, and of the inboxes of mixnet and mesh. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { loadEnd } from '../../src/apps/tunnels/configuration.ts';
import { standInPrimitives } from '../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../src/crypto/vault.ts';
import { blobsForActs } from '../../src/host/vault-ports.ts';
import { fromHex } from '../../src/kernel/encoding/bytes.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { listInbox } from '../../src/protocols/mesh/inbox.ts';
import { readInbox } from '../../src/protocols/mixnet/private-acts.ts';
import { appendTag, restoreLog } from '../../src/protocols/mixnet/tag-log.ts';
import { randomBytes } from '../support/random.ts';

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

it('reads a client that sends on two routes at once', async () => {
  expect(await loadEnd(stored('redundant-client'), 'client')).toMatchObject({ redundant: true });
  expect(await loadEnd(stored('client'), 'client')).not.toHaveProperty('redundant');
});

it('a mix refuses the tags that it stored', () => {
  const { log, unsafe } = restoreLog({ 'mix-tags/1/7.0/0': fromHex('0123456789abcdeffedcba9876543210') }, []);
  const answers = ['0123456789abcdef', 'fedcba9876543210', '0123456789abcdee'].map((tag) =>
    appendTag(log, '7.0', tag, 100),
  );
  expect([unsafe, ...answers]).toEqual([[], 'replayed', 'replayed', expect.any(Object)]);
});

it.each([
  ['mix client', readInbox, 'private/mixnet/inbox/000000000000001/00aa00aa00aa00aa', {}],
  [
    'phone',
    listInbox,
    'private/mesh/inbox/000000000000001/00aa00aa00aa00aa/phone-02/7',
    { from: 'phone-02', sentAtMs: 7 },
  ],
])('a %s lists the message that it stored', (_, act, handle, more) => {
  const ports = { primitives: standInPrimitives, blobs: blobsForActs(new BlobStore(sha256Node)), random: randomBytes };
  const vault = new Vault({ name: 'owner', acts: [act] }, ports);
  vault.load([{ handle, value: fromHex('6869'), keep: 'disk' }]);
  const listed = vault.run({ type: 'vault', ticket: '', calls: [{ act: act.name, input: {} }] });
  expect(listed).toMatchObject({ results: [[{ id: '00aa00aa00aa00aa', text: { private: handle }, ...more }]] });
});
