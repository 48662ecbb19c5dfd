/** The operations of a live node's owner. */
import { expect, onTestFinished, test } from 'vitest';
import { InlineRunner } from '../../../src/compute/inline-runner.ts';
import { BlobStore } from '../../../src/kernel/blobs.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { LiveNode } from '../../../src/node/host/live-node.ts';
import { unconducted } from '../../../src/node/host/orders.ts';
import { openNodeFolder } from '../../../src/node/storage/open-node-folder.ts';
import type { Transport } from '../../../src/node/transport/transport.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { filesWith } from '../../support/secret-search.ts';
import { signerOf } from '../../support/signatures.ts';
import { calmNetwork } from '../../support/sim-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { planted, speaker } from '../../support/whispers.ts';

async function started(path = temporaryFolder()): Promise<LiveNode> {
  const [folder, blobs] = [openNodeFolder(path), new BlobStore(sha256Node)];
  const alone = { addresses: [], connected: [], send: () => {}, close: async () => {} } as unknown as Transport;
  const node = new LiveNode({
    specification: { id: 'speaker-00', role: speaker, config: {} }, folder, blobs, pinned: [], tasks: new Map(), code: '',
    runner: new InlineRunner(blobs), signer: signerOf(1), sha256: sha256Node, root: seedKey(1, 0), now: () => 0, dice: () => 0,
    environment: { network: calmNetwork, disk: { saveUs: 1, bytesMax: 1e6 } }, standing: unconducted, report: () => {},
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
  expect(await node.operate('echo', { text: new Uint8Array(limits.journalEntryBytesMax) })).toEqual({ declined: 'tooLarge' });
  expect(await node.operate('ignore', {}, [], AbortSignal.timeout(1))).toEqual({ declined: 'aborted' });
  const waiting = Array.from({ length: limits.operationsPerNodeMax }, () => node.operate('ignore', {}));
  expect(await node.operate('echo', {})).toEqual({ declined: 'tooManyOperations' });
  await node.stop();
  for (const outcome of [waiting.at(-1), node.operate('echo', {})]) expect(await outcome).toEqual({ declined: 'nodeStopped' });
});
