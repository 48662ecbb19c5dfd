/** Begins one life of a live node from its folder, key, transport and actor. */
import { usesVault } from '../../crypto/vault.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { SignerPort } from '../../host/ports.ts';
import type { TaskRunner } from '../../host/task-runner.ts';
import { present } from '../../kernel/assert.ts';
import { BlobStore, forEachBlobRef } from '../../kernel/blobs.ts';
import { seedKey, type Dice } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { readMachine } from '../../platform/machine-device.ts';
import { sha256Node } from '../../platform/sha256.ts';
import type { JournalEntry } from '../node/host/journal-entry.ts';
import { LiveNode } from '../node/host/live-node.ts';
import type { DeviceLimits } from '../node/host/node-device.ts';
import type { NodeReport, Standing } from '../node/host/orders.ts';
import type { NodeWatcher } from '../node/host/watcher.ts';
import type { NodeFolder } from '../node/storage/node-folder.ts';
import { openNodeFolder, type NodeFolderOptions } from '../node/storage/open-node-folder.ts';
import type { TransportLimits, TransportOptions } from '../node/transport/options.ts';
import { startTransport } from '../node/transport/start-transport.ts';
import type { Peer } from '../node/transport/transport.ts';
import { spokenWith } from '../node/transport/versions.ts';
import { startingBlobsOf, type LiveNetwork } from './live-network.ts';

export interface LifeOptions {
  readonly specification: NodeSpecification;
  readonly folder: string;
  readonly keeping?: NodeFolderOptions;
  readonly runnerFor: (blobs: BlobStore) => TaskRunner;
  readonly standing: Standing;
  readonly isDeployed?: boolean;
  /** Overrides the scenario's `devices` for this node. */
  readonly deviceLimits?: DeviceLimits | undefined;
  readonly watcher?: NodeWatcher;
  /** Which entries the journal keeps; all by default. The watcher gets all. */
  readonly isJournaled?: (entry: JournalEntry) => boolean;
  readonly report: (report: NodeReport) => void;
  /** The addresses to listen on, and other options of the transport. */
  readonly transportOptions: Pick<TransportOptions, 'listen'> & Partial<TransportOptions>;
}

export interface Life {
  readonly node: LiveNode;
  readonly folder: NodeFolder;
  readonly blobs: BlobStore;
}

/**
 * Begins a life and lets the actor take its first step. Rejects with the errors of folder and transport, and
 * leaves nothing open.
 */
export async function beginLife(network: LiveNetwork, options: LifeOptions): Promise<Life> {
  const {
    specification,
    keeping,
    runnerFor,
    standing,
    watcher,
    report,
    transportOptions,
    isDeployed = false,
  } = options;
  const { scenario, registry, peers, medium, now, code, sections, shared } = network;
  const folder = openNodeFolder(options.folder, keeping);
  try {
    const blobs = new BlobStore(sha256Node, limits.liveBlobBytesBeforeCollection);
    if (usesVault(specification)) blobs.keepPrivate();
    const pinned = Object.values(specification.config);
    // A node that starts from a summary lacks the blobs that its role never reads.
    forEachBlobRef(pinned, (ref) => {
      if (shared.has(ref)) blobs.put(shared.get(ref));
    });
    const starting = startingBlobsOf(network, specification.id);
    for (const ref of starting)
      blobs.putHashed(ref, present(network.attached?.(ref), `the blob ${ref.blob} of ${specification.id}`));
    const group = scenario.weather.devices?.find(({ nodes }) => nodes.includes(specification.id));
    const node = new LiveNode({
      specification,
      folder,
      blobs,
      now,
      code,
      standing,
      report,
      isDeployed,
      ...(watcher === undefined ? {} : { watcher }),
      isJournaled: options.isJournaled,
      pinned: [...Object.values(sections), starting],
      tasks: registry.tasks,
      runner: runnerFor(blobs),
      signer: signerOf(specification.id, folder.secret, peers),
      sha256: sha256Node,
      root: seedKey(scenario.seed, scenario.salt),
      dice: diceOfSystem,
      environment: scenario.weather,
      device: { ...group?.model, ...options.deviceLimits, read: readMachine },
      startTransport: (events, mayTalk) =>
        startTransport({
          id: specification.id,
          secret: folder.secret,
          peers,
          medium,
          events,
          blobs,
          mayTalk,
          limits: isDeployed ? {} : limitsUnder(scenario.faults),
          protocols: spokenWith(specification.config, specification.role.protocols),
          ...transportOptions,
        }),
    });
    try {
      await node.start();
    } catch (error) {
      await node.kill(); // Its transport may be open already.
      throw error;
    }
    return { node, folder, blobs };
  } catch (error) {
    folder.close();
    throw error;
  }
}

/**
 * The fault injector alters frames at their sender. As in the simulator, that node is neither slowed down nor
 * greylisted for them.
 */
export function limitsUnder(faults: LiveNetwork['scenario']['faults']): Partial<TransportLimits> {
  const alters = faults.some(
    ({ effect }) => effect.kind === 'link' && (effect.link.tamper ?? 0) + (effect.link.corrupt ?? 0) > 0,
  );
  return alters ? { refusalsOfPeer: { perSecond: 1e9, burst: 1e9 } } : {};
}

const randomWords = new Uint32Array(512);
let wordsLeft = 0;

/** Random numbers of 53 bits from the operating system, which is asked for many at once. */
function diceOfSystem(): Dice {
  if (wordsLeft === 0) wordsLeft = crypto.getRandomValues(randomWords).length;
  wordsLeft -= 2;
  return (randomWords[wordsLeft]! >>> 11) * 0x1_0000_0000 + randomWords[wordsLeft + 1]!;
}

/** Signs with the node's own key, and knows the keys of the roster. */
function signerOf(self: NodeId, secret: Uint8Array, peers: readonly Peer[]): SignerPort {
  const signer = ed25519Node.signerOf(secret);
  const keys = new Map(peers.map(({ id, publicKey }) => [id, publicKey]));
  return {
    sign: (node, bytes) => present(node === self ? signer : undefined, `the key of ${node}`).sign(bytes),
    verify: (node, bytes, signature) => {
      const key = keys.get(node);
      return key !== undefined && ed25519Node.verify(signature, bytes, key);
    },
  };
}
