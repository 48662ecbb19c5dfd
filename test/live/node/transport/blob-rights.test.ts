/** A blob goes only to a peer to which a message has named it. */
import { expect, it } from 'vitest';
import { LiveNodes, type LiveNode } from '../../../support/live/live-nodes.ts';

const refusal = 'it no longer has';

async function threeNodes() {
  const nodes = await LiveNodes.of('memory', 3);
  const [owner, buyer, auditor] = (await nodes.startAll()) as [LiveNode, LiveNode, LiveNode];
  return { nodes, owner, buyer, auditor, model: owner.blobs.put(new Uint8Array(100_000).fill(1)) };
}

it('serves a blob to the receiver of a message that names it, and to no other member', async () => {
  const { owner, buyer, auditor, model } = await threeNodes();
  await expect(buyer.transport.fetch(owner.id, [model])).rejects.toThrow(refusal);

  owner.send(buyer.id, { model });
  await buyer.transport.fetch(owner.id, [model]);
  for (const holder of [owner, buyer]) {
    await expect(auditor.transport.fetch(holder.id, [model])).rejects.toThrow(refusal);
  }
});

it('gives no right by a message whose data only looks like a name', async () => {
  const { owner, auditor, model } = await threeNodes();
  owner.transport.send({ ...owner.frame(auditor.id, model), isData: true });
  await expect(auditor.transport.fetch(owner.id, [model])).rejects.toThrow(refusal);
});

it('keeps the right over a restart of the receiver, and renews it by a resend after one of the sender', async () => {
  const { nodes, owner, buyer, model } = await threeNodes();
  owner.send(buyer.id, model);
  await buyer.until(() => buyer.arrived.length === 1);
  await buyer.transport.abort();
  const restartedBuyer = await nodes.start(1);
  await restartedBuyer.transport.fetch(owner.id, [model]);

  await owner.transport.abort();
  await restartedBuyer.until(() => restartedBuyer.happened.some((what) => what.startsWith('down')));
  restartedBuyer.blobs.collect([]);
  const restartedOwner = await nodes.start(0);
  restartedOwner.blobs.put(owner.blobs.get(model));
  await expect(restartedBuyer.transport.fetch(owner.id, [model])).rejects.toThrow(refusal);
  restartedOwner.send(buyer.id, model);
  await restartedBuyer.transport.fetch(owner.id, [model]);
});

it('forgets the rights to a blob with the blob, and those of the least recent of very many peers', async () => {
  const { owner, buyer, model } = await threeNodes();
  const { blobs } = owner;
  const bytes = blobs.get(model);
  blobs.share(model, buyer.id);
  blobs.collect([]);
  expect(blobs.isSharedWith(blobs.put(bytes), buyer.id)).toBe(false);

  const peers = Array.from({ length: 5_000 }, (_, index) => `guest-${index}`);
  for (const peer of peers) blobs.share(model, peer);
  expect(peers.filter((peer) => blobs.isSharedWith(model, peer))).toEqual(peers.slice(-2_048));
});

it('makes a peer that names a private blob send it, unless the two have exchanged it', async () => {
  const { owner, buyer, auditor, model } = await threeNodes();
  owner.blobs.keepPrivate();
  owner.send(buyer.id, model);
  await owner.transport.fetch(buyer.id, [model]);

  await expect(owner.transport.fetch(auditor.id, [model])).rejects.toThrow(refusal);
  expect(owner.blobs.mustFetch(model, auditor.id)).toBe(true);
  await owner.transport.fetch(auditor.id, [auditor.offer(owner.id, owner.blobs.get(model))]);
  expect(owner.blobs.mustFetch(model, auditor.id)).toBe(false);
});
