/** A live mix takes several frames of one link at once. Its disk is real, and the test plays its transport. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { mix } from '../../../../src/actors/mixnet/mix.ts';
import type { RoleDefinition } from '../../../../src/authoring/actors/define.ts';
import { InlineRunner } from '../../../../src/compute/inline-runner.ts';
import { encode } from '../../../../src/kernel/codec.ts';
import type { Message } from '../../../../src/kernel/contract.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { LiveNode } from '../../../../src/live/node/host/live-node.ts';
import { unconducted } from '../../../../src/live/node/host/orders.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import type { Transport, TransportEvents } from '../../../../src/live/node/transport/transport.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { inPieces } from '../../../../src/protocols/mixnet/messages.ts';
import { geometryFor } from '../../../../src/protocols/mixnet/packet-acts.ts';
import { wrap } from '../../../../src/protocols/mixnet/sphinx/packet.ts';
import { countTags, restoreLog } from '../../../../src/protocols/mixnet/tag-log.ts';
import { makeTestConfiguration } from '../../../../src/testing/configuration.ts';
import { mix as hastyMix } from '../../../actors/mixnet/planted/leaves-too-soon.ts';
import { patiently } from '../../../support/patience.ts';
import { seededRandom } from '../../../support/seeded-random.ts';
import { calmNetwork } from '../../../support/simulations/sim-world.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { signerOf } from '../../../support/values/signatures.ts';

const client = 'mix-client-00';
const geometry = geometryFor({ format: 'kem', layers: 1, size: 16 });
const { randomBytes } = seededRandom('batched frames');
const random = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
const idOf = (node: string): Uint8Array => new TextEncoder().encode(node.padEnd(32, '\0'));

async function startMix(role: RoleDefinition) {
  const folder = openNodeFolder(temporaryFolder());
  const blobs = new BlobStore(sha256Node);
  const nodes = { 'mix-directory': 1, mix: 1, 'mix-client': 2 };
  const sections = { mixnet: { format: 'kem', layers: 1, size: '16 B', mixLoopEvery: 'off' } };
  const config = makeTestConfiguration(role, { nodes, sections }, { blobs, publicKeyOf: () => new Uint8Array(32) });

  const disk = { commits: 0, durableTags: 0, pages: {} };
  const saveAll = folder.records.saveAll.bind(folder.records);
  folder.records.saveAll = async (changes, readBlob) => {
    await saveAll(changes, readBlob);
    for (const [record, kept] of changes) disk.pages[record] = kept.value;
    disk.durableTags = countTags(restoreLog(disk.pages, []).log, '1.0');
    disk.commits += 1;
  };

  /** For each packet that has left, the number of tags that were durable by then. */
  const departures: number[] = [];
  let publicKey: Uint8Array | undefined;
  const send = ({ message }): void => {
    if (message.kind === 'MixPacket') departures.push(disk.durableTags);
    else publicKey ??= message.keys[0]?.publicKey;
  };
  let events!: TransportEvents;
  const node = new LiveNode({
    specification: { id: 'mix-00', role, config },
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
      return { addresses: [], connected: [], send, pause: nothing, resume: nothing, close: nothing } as Transport;
    },
  });
  onTestFinished(() => node.stop().then(() => folder.close()));
  await node.start();

  /** Passes on one message after the other, as a link does. */
  const link = async (from: string, messages: readonly Message[]): Promise<void> => {
    const frame = { from, incarnation: 0, protocol: 'mixnet', key: '', occurrence: 0, cause: 0 };
    const stays = new AbortController().signal;
    for (const message of messages) await events.arrived({ ...frame, bytes: encode(message) }, stays);
  };
  await link('mix-directory-00', [{ kind: 'MixKeysPublished', epoch: 1, keys: [] }]);
  await vi.waitUntil(() => publicKey, patiently);

  const path = [
    { id: idOf('mix-00'), publicKey, delay: 0 },
    { id: idOf(client), publicKey },
  ];
  const wrapOne = () => wrap(primitivesNode, geometry, path, random(geometry.payloadBytes), random);
  const packets = (length: number): Message[] =>
    Array.from({ length }, () => ({ kind: 'MixPacket', packet: inPieces(wrapOne()) }));
  return { node, link, packets, disk, departures };
}

async function forwardBurst(role: RoleDefinition, count: number) {
  const { link, packets, disk, departures } = await startMix(role);
  await link(client, packets(count));
  await vi.waitUntil(() => departures.length === count, patiently);
  return { commits: disk.commits, early: departures.filter((durableTags, index) => durableTags <= index).length };
}

test('the packets of one link share commits, and none leaves before its tag is durable', async () => {
  const { commits, early } = await forwardBurst(mix, 100);
  expect(early).toBe(0);
  expect(commits).toBeLessThan(10);
});

test('that check finds a mix whose packets leave too soon', async () => {
  expect((await forwardBurst(hastyMix, 20)).early).toBeGreaterThan(0);
});

const garbage = (length: number): Message[] => Array.from({ length }, () => ({ kind: 'MixPacket', packet: [] }));

test.each([
  ['a mix', mix, 1, limits.batchedFramesOfPeerMax + 1],
  ['a mix', mix, 20, limits.batchedFramesMax + 20],
  ['another role', { ...mix, batchesFrames: false }, 20, 20],
])('links wait for %s that is paused, and lose no frame: %#', async (_name, role, peers, waiting) => {
  const { node, link } = await startMix(role);
  const frames = limits.batchedFramesOfPeerMax + 5;
  // The second round shows that handled frames have given their places back.
  for (const round of [1, 2]) {
    node.obey({ kind: 'pause' });
    const links = Array.from({ length: peers }, (_, index) => link(`mix-client-${10 + index}`, garbage(frames)));
    await nextTurn();
    expect(node.mailboxSize).toBe(waiting);
    node.obey({ kind: 'resume' });
    await Promise.all(links);
    await vi.waitUntil(() => node.counters.rejected.get('badLength') === round * peers * frames, patiently);
  }
});
