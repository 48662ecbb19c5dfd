/**
 * Starts one incarnation of a live node. Nodes of a roster, peers and the ends of tunnels all start here.
 *
 * The caller brings a role, a folder and a transport, so any transport can serve any role. Nothing here belongs to the
 * whole process, which may therefore run several nodes.
 */
import type { SignerPort } from '../../host/ports.ts';
import type { TaskRunner } from '../../host/task-runner.ts';
import { InvariantViolation, present } from '../../kernel/assert.ts';
import { seedKey, type Dice } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { BlobStore } from '../../kernel/storage/blobs.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { resolveEnvironment } from '../../scenario/environment.ts';
import { LiveNode, type LiveNodeOptions } from '../node/host/live-node.ts';
import { unconducted } from '../node/host/orders.ts';
import type { Peer } from '../node/transport/transport.ts';
import { wallClock, type Fence } from './network/live-network.ts';

type KeyOf = (node: NodeId) => Uint8Array | undefined;

type Essentials = 'specification' | 'folder' | 'startTransport';

/** By default, a node follows the machine's clock, computes no tasks, and has no fault injector. */
export interface IncarnationOptions
  extends Pick<LiveNodeOptions, Essentials>, Partial<Omit<LiveNodeOptions, Essentials | 'signer' | 'sha256' | 'dice'>> {
  /** The nodes whose signatures this node accepts; none by default. */
  readonly roster?: readonly Peer[];
  /** In place of `roster`, where that changes. */
  readonly keyOf?: KeyOf | undefined;
  readonly fence?: Fence | undefined;
}

export const newLiveBlobStore = (): BlobStore => new BlobStore(sha256Node, limits.liveBlobBytesBeforeCollection);

/**
 * Starts the transport, and lets the actor take its first step. If that fails, the transport is closed again. The
 * caller closes the folder, which may outlast the incarnation.
 */
export async function startIncarnation({
  roster = [],
  keyOf,
  fence,
  ...options
}: IncarnationOptions): Promise<LiveNode> {
  const signer = signerOf(options.specification.id, options.folder.secret, keyOf ?? keysIn(roster));
  const node = new LiveNode({
    pinned: [],
    tasks: new Map(),
    runner: noRunner,
    root: seedKey(1, 0),
    now: wallClock(),
    code: '',
    standing: unconducted,
    report: () => {},
    ...options,
    blobs: options.blobs ?? newLiveBlobStore(),
    environment: options.environment ?? resolveEnvironment({}, () => {}),
    signer: fence?.signer(signer) ?? signer,
    sha256: sha256Node,
    dice: diceOfSystem,
  });
  try {
    await node.start();
  } catch (error) {
    await node.kill();
    throw error;
  }
  return node;
}

/** For a node that computes no tasks. */
export const noRunner: TaskRunner = {
  begin: () => {
    throw new InvariantViolation('this node was started without a runner of tasks');
  },
};

const randomWords = new Uint32Array(512);
let wordsLeft = 0;

/** Random numbers of 53 bits from the operating system, which is asked for many at once. */
function diceOfSystem(): Dice {
  if (wordsLeft === 0) wordsLeft = crypto.getRandomValues(randomWords).length;
  wordsLeft -= 2;
  return (randomWords[wordsLeft]! >>> 11) * 0x1_0000_0000 + randomWords[wordsLeft + 1]!;
}

function keysIn(peers: readonly Peer[]): KeyOf {
  const keys = new Map(peers.map(({ id, publicKey }) => [id, publicKey]));
  return (node) => keys.get(node);
}

/** Signs with the node's own key, and knows the keys of the roster. */
function signerOf(self: NodeId, secret: Uint8Array, keyOf: KeyOf): SignerPort {
  const signer = ed25519Node.signerOf(secret);
  return {
    sign: (node, bytes) => present(node === self ? signer : undefined, `the key of ${node}`).sign(bytes),
    verify: (node, bytes, signature) => {
      const key = keyOf(node);
      return key !== undefined && ed25519Node.verify(signature, bytes, key);
    },
  };
}
