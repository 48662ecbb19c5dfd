/** The operations of a live node's owner, and its vault on a faulty disk. */
import { role as roleOf } from 'orrery';
import { expect, onTestFinished, test, vi } from 'vitest';
import { InlineRunner } from '../../../../src/compute/inline-runner.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { LiveNode } from '../../../../src/live/node/host/live-node.ts';
import { unconducted } from '../../../../src/live/node/host/orders.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import { readVaultFile } from '../../../../src/live/node/storage/vault-file.ts';
import type { Transport } from '../../../../src/live/node/transport/transport.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { lease, planted, speaker, whispers } from '../../../support/actors/whispers.ts';
import { patiently } from '../../../support/patience.ts';
import { calmNetwork } from '../../../support/simulations/sim-world.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { filesWith } from '../../../support/values/secret-search.ts';
import { signerOf } from '../../../support/values/signatures.ts';

async function started(path = temporaryFolder(), role = speaker): Promise<LiveNode> {
  const [folder, blobs] = [openNodeFolder(path), new BlobStore(sha256Node)];
  const alone = { addresses: [], connected: [], send: () => {}, close: async () => {} } as unknown as Transport;
  const node = new LiveNode({
    specification: { id: 'speaker-00', role, config: {} },
    folder,
    blobs,
    pinned: [],
    tasks: new Map(),
    code: '',
    runner: new InlineRunner(blobs),
    signer: signerOf(1),
    sha256: sha256Node,
    root: seedKey(1, 0),
    now: () => 0,
    dice: () => 0,
    environment: { network: calmNetwork, disk: { saveUs: 1, bytesMax: 1e6 } },
    standing: unconducted,
    report: () => {},
    startTransport: async () => alone,
  });
  onTestFinished(() => node.stop().then(() => folder.close()));
  await node.start();
  return node;
}

test('a private field comes back to the owner, and is in no file', async () => {
  const path = temporaryFolder();
  const node = await started(path);
  const input = { text: planted.text, open: 'an open field' };
  expect(await node.operate('echo', input, ['text'])).toEqual({ result: input });
  expect(filesWith(path, Buffer.from(input.open))).toEqual([expect.stringContaining('journal')]);
  expect(filesWith(path, planted.text)).toEqual([]);
});

test('every wait ends: by a refusal, a signal, the limit or the end of the node', async () => {
  const node = await started();
  expect(await node.operate('other', {})).toEqual({ declined: 'unknownOperation' });
  expect(await node.operate('echo', { text: 5 }, ['text'])).toEqual({ declined: 'badPrivateField' });
  expect(await node.operate('echo', { text: new Uint8Array(2 * limits.inputBytesMax) })).toEqual({
    declined: 'tooLarge',
  });
  expect(await node.operate('ignore', {}, [], AbortSignal.timeout(1))).toEqual({ declined: 'aborted' });
  const waiting = Array.from({ length: limits.operationsPerNodeMax }, () => node.operate('ignore', {}));
  expect(await node.operate('echo', {})).toEqual({ declined: 'tooManyOperations' });
  const later = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 61_000);
  const echoed = node.operate('echo', {});
  later.mockRestore();
  expect([await echoed, await waiting[0]]).toEqual([{ result: {} }, { declined: 'outcomeUnknown' }]);
  await node.stop();
  for (const outcome of [waiting.at(-1), node.operate('echo', {})]) {
    expect(await outcome).toEqual({ declined: 'nodeStopped' });
  }
});

/** Each operation raises a counter on the disk. */
const counter = roleOf('speaker', {
  protocol: whispers,
  acts: [lease],
  on: {
    operation({ id, name }, node) {
      node.vault(id, lease.call({ peer: 'listener-00' }));
      if (name === 'atOnce') node.answer(id, 'early');
    },
    vaultDone: ({ ticket, results }, node) => node.answer(ticket as string, results[0]!),
    vaultRefused: ({ ticket, reason }, node) => node.decline(ticket as string, reason),
  },
});
const counterIn = (path: string): unknown => readVaultFile(path).find(({ handle }) => handle === 'counter')?.value;

test('a full disk undoes the command, in memory and in the file', async () => {
  const path = temporaryFolder();
  const node = await started(path, counter);
  await node.operate('count', {});
  node.obey({ kind: 'disk', fault: 'full', disk: { full: true } });
  expect([await node.operate('count', {}), counterIn(path)]).toEqual([{ declined: 'diskFull' }, 1_000]);
  node.obey({ kind: 'disk', fault: 'full', disk: null });
  node.obey({ kind: 'disk', fault: 'slow', disk: { slowFactor: 1_000 } });
  expect([await node.operate('count', {}), counterIn(path)]).toEqual([{ result: 2_000 }, 2_000]);
});

test('a stalled disk holds back the rest of the step, and later inputs', async () => {
  const path = temporaryFolder();
  const node = await started(path, counter);
  node.obey({ kind: 'disk', fault: 'stall', disk: { stall: true } });
  const outcomes = [node.operate('atOnce', {}), node.operate('count', {})];
  await expect.poll(() => counterIn(path), patiently).toBe(1_000);
  expect(await Promise.race([...outcomes, new Promise((resolve) => void setImmediate(resolve, 'held'))])).toBe('held');
  node.obey({ kind: 'disk', fault: 'stall', disk: null });
  expect(await Promise.all(outcomes)).toEqual([{ result: 'early' }, { result: 2_000 }]);
});
