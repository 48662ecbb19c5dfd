/** A live node that takes no step frees the blobs of messages that it cannot deliver. The test plays its transport. */
import * as Schema from 'effect/Schema';
import { expect, onTestFinished, test } from 'vitest';
import { defineProtocol } from '../../../../src/authoring/protocols/define.ts';
import { BlobRefSchema, defineMessage } from '../../../../src/authoring/protocols/message-definitions.ts';
import { InlineRunner } from '../../../../src/compute/inline-runner.ts';
import { encode } from '../../../../src/kernel/codec.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { LiveNode } from '../../../../src/live/node/host/live-node.ts';
import { unconducted } from '../../../../src/live/node/host/orders.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import type { Transport, TransportEvents } from '../../../../src/live/node/transport/transport.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { reactingRole } from '../../../support/actors/planted-role.ts';
import { calmNetwork } from '../../../support/simulations/sim-world.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { signerOf } from '../../../support/values/signatures.ts';

const blobBytes = 2_000;
const files = defineProtocol({
  name: 'files',
  version: 1,
  about: 'Sends files.',
  invariants: [],
  phrases: [],
  messages: [defineMessage('Files', { files: Schema.Array(BlobRefSchema) })],
});

test('an idle node keeps no blobs of messages whose other blobs never came', async () => {
  const folder = openNodeFolder(temporaryFolder());
  const [blobs, ofSender] = [new BlobStore(sha256Node, blobBytes), new BlobStore(sha256Node)];
  const fetch: Transport['fetch'] = async (_, [first]) => void blobs.put(ofSender.get(first!));
  let events!: TransportEvents;
  const node = new LiveNode({
    specification: { id: 'planted-00', role: reactingRole(() => ({}), {}, { protocols: [files] }), config: {} },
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
    startTransport: async (given) => {
      events = given;
      const nothing = (): void => {};
      return { addresses: [], connected: [], fetch, pause: nothing, resume: nothing, close: nothing } as Transport;
    },
  });
  onTestFinished(() => node.stop().then(() => folder.close()));
  await node.start();

  const frame = { from: 'planted-01', incarnation: 0, protocol: 'files', key: '', occurrence: 0, cause: 0 };
  const send = (...contents: readonly number[]): Promise<void> => {
    const message = {
      kind: 'Files',
      files: contents.map((byte) => ofSender.put(new Uint8Array(blobBytes).fill(byte))),
    };
    return events.arrived({ ...frame, bytes: encode(message) }, new AbortController().signal);
  };
  await send(1); // This message is whole. Once it is handled, the steps of the start are over too.
  for (let byte = 2; byte < 12; byte += 1) await send(byte, 0);
  expect(node.counters.rejected).toEqual(new Map([['missingBlob', 10]]));
  expect(blobs.residentBytesPeak).toBeLessThanOrEqual(2 * blobBytes);
});
