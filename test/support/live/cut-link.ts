/** Two transports on loopback, whose link breaks again and again while one fetches a blob from the other. */
import { onTestFinished } from 'vitest';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { LiveNodes, withoutAddresses, type LiveNode } from './live-nodes.ts';
import { LoopbackProxy, portOf } from './loopback-proxy.ts';

/** Bytes that differ from place to place, so that a part at a wrong offset changes their digest. */
export const patternedBytes = (length: number): Uint8Array =>
  new Uint8Array(Uint32Array.from({ length: length / 4 }, (_, index) => index).buffer);

export interface CutLink {
  readonly sender: LiveNode;
  readonly receiver: LiveNode;
  readonly proxy: LoopbackProxy;
  /** Fetches a blob once. Gives false, when both ends know of it, if the link broke meanwhile. */
  tryFetch(blob: BlobRef): Promise<boolean>;
}

export async function startCutLink(): Promise<CutLink> {
  const nodes = await LiveNodes.of('tcp', 2);
  const proxy = await LoopbackProxy.to(portOf(nodes.peers[0]!.addresses[0]!));
  onTestFinished(() => proxy.stop());
  const sender = await nodes.start(0, { peers: withoutAddresses(nodes.peers), announce: [proxy.address] });
  const peers = nodes.peers.with(0, { ...nodes.peers[0]!, addresses: [proxy.address] });
  const receiver = await nodes.start(1, { peers });

  const tryFetch = async (blob: BlobRef): Promise<boolean> => {
    const breaksBefore = proxy.breaks;
    try {
      await receiver.transport.fetch(sender.id, [blob]);
      return true;
    } catch (error) {
      if (proxy.breaks === breaksBefore) throw error;
      for (const node of [sender, receiver]) await node.until(() => node.happened.at(-1)!.startsWith('down'));
      return false;
    }
  };
  return { sender, receiver, proxy, tryFetch };
}
