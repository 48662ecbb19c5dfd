/** The state of a phone, and one step of it. */
import type { EventOf } from '../../authoring/actors/step-actions.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Step } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import type { PrivateRef, VaultCall } from '../../kernel/vault.ts';
import type { Read } from '../../protocols/mesh/acts.ts';
import { takeTokens, type Buckets } from '../../protocols/mesh/bounds.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import { framesOf, type Assembly } from '../../protocols/mesh/fragments.ts';
import type { MeshData } from '../../protocols/mesh/observations.ts';
import type { MeshOptions } from '../../protocols/mesh/options.ts';
import type { Packet, PeerId } from '../../protocols/mesh/packet.ts';
import type { MeshFrame } from '../../protocols/mesh/protocol.ts';
import type { Seen, Shown } from '../../protocols/mesh/rules.ts';

export type Neighbour = {
  readonly node: NodeId;
  readonly buckets: Buckets;
  readonly assemblies: readonly Assembly[];
  /**
   * The tags in the neighbour's announce, and the day on which they were computed. The day is null before an announce.
   */
  readonly tags: readonly string[];
  readonly tagsDay: number | null;
};

/** A packet that waits out its jitter. `holders` are the neighbours that have sent it. */
export type Relay = { readonly id: string; readonly packet: Packet; readonly holders: readonly NodeId[] };

/** `key` is that of the id in filters. */
export type Stored = { readonly id: string; readonly key: number; readonly packet: Packet };

/** An envelope, whose TTL holds the copies. Once its receipt is known, that travels in its place. */
export type Carried = Stored & {
  readonly tag: string;
  readonly lock: string;
  readonly lockKey: number;
  readonly receipt: Uint8Array | null;
};

/** A private message without a receipt. `dueAt` is null after the last attempt. */
export type Outgoing = {
  readonly message: string;
  readonly recipient: PeerId;
  readonly envelope: Packet;
  readonly attempts: number;
  readonly dueAt: Micros | null;
};

/** A whole packet from a neighbour. */
export type Arrival = {
  readonly from: NodeId;
  readonly id: string;
  readonly packet: Packet;
  readonly isFragmented: boolean;
};

/** A message of the workload; `to` is null for a post. */
export type Planned = { readonly at: Micros; readonly to: NodeId | null; readonly bytes: number };

/** A card that the vault has accepted, or the phone's own. */
export type KnownCard = Stored & { readonly node: NodeId };

/** The pieces that wait for one neighbour. Its allowance is whole again at `freeAt`. */
export type Lane = {
  readonly node: NodeId;
  readonly freeAt: Micros;
  readonly queue: readonly { readonly bytes: Uint8Array; readonly isOwn: boolean }[];
};

/** What a phone knows of pieces. */
export type Ferry = {
  readonly lanes: readonly Lane[];
  /** When the timer of the lanes fires; null while it is off. */
  readonly paceAt: Micros | null;
  /** The latest pieces, each with how far it was passed on. */
  readonly seen: readonly { readonly key: number; readonly reach: number }[];
  /** The neighbour from which the latest piece of each sender came. */
  readonly ways: readonly { readonly sender: PeerId; readonly via: NodeId }[];
  /** When the latest genuine piece of a phone arrived here. */
  readonly heardAt: Readonly<Record<NodeId, Micros>>;
  /** The `carry.send` under way, with its piece until that is in the lanes. */
  readonly sending: { readonly id: string; readonly packet: Packet | null } | null;
  /** The id of the `carry.receive` under way. */
  readonly receiving: string | null;
  readonly arrived: readonly PrivateRef[];
  /** Where the vault puts the next content. */
  readonly slot: number;
};

/** A `receive` that waits for a message, or a `send` that waits for the card of its recipient. */
export type Reader = { readonly kind: 'receive'; readonly id: string; readonly dueAt: Micros };
export type Writer = {
  readonly kind: 'send';
  readonly id: string;
  readonly dueAt: Micros;
  readonly to: NodeId;
  readonly text: PrivateRef;
};

export interface Phone {
  readonly self: NodeId;
  readonly options: MeshOptions;
  /** Null until the vault has signed it, which is before any other input. */
  announce: Packet | null;
  neighbours: readonly Neighbour[];
  seen: readonly Seen[];
  relays: readonly Relay[];
  posts: readonly Stored[];
  carried: readonly Carried[];
  outbox: readonly Outgoing[];
  shown: Shown;
  /** Messages that are shown once `shown` is on the disk. */
  showing: readonly { readonly read: Read; readonly arrival: Arrival }[];
  /** What the vault is checking; its answer is the next input. */
  checking: Arrival | null;
  plan: readonly Planned[];
  /** All phones of the network. */
  readonly phones?: readonly NodeId[];
  /** Left out where keys follow from names. */
  cards?: readonly KnownCard[];
  /** Whether its keys are only in memory, because the disk failed when they were made. */
  hasUnsavedKeys?: boolean;
  /** Set once it has given its own card a later date. */
  hasReplacedCard?: true;
  /** When it last asked its neighbours for a card that it lacks. */
  askedAt?: Micros;
  /** Left out until the first piece. */
  ferry?: Ferry;
  /** The owner's operations that wait, oldest first. */
  waiting?: readonly (Reader | Writer)[];
}

export type PhoneStep = Step<Phone, MeshFrame, MeshData & Record<string, ValueMap>>;

/** Keys compare faster than ids, and duplicates are mostly of recent packets. */
export function findStored(entries: readonly Stored[], id: string): Stored | undefined {
  const key = filterKey(id);
  return entries.findLast((one) => one.key === key && one.id === id);
}

export function takeOwnAnnounce(step: PhoneStep, announce: Packet): void {
  const { ttl, carries } = step.state.options;
  step.set({ announce });
  step.observe('phone-started', { id: announce.sender, ttl, carries });
}

export const ownId = (step: PhoneStep): PeerId => step.state.announce!.sender;

/** Returns the number of frames for each receiver. */
export function transmit(step: PhoneStep, receivers: readonly NodeId[], packet: Packet): number {
  const frames = receivers.length === 0 ? [] : framesOf(packet);
  for (const bytes of frames) {
    const frame: MeshFrame = { kind: 'MeshFrame', bytes };
    for (const to of receivers) step.send(to, frame);
  }
  return frames.length;
}

export const neighbourOf = (step: PhoneStep, node: NodeId): Neighbour | undefined =>
  step.state.neighbours.find((one) => one.node === node);

export function changeNeighbour(step: PhoneStep, node: NodeId, changes: Partial<Neighbour>): void {
  step.set({ neighbours: step.state.neighbours.map((one) => (one.node === node ? { ...one, ...changes } : one)) });
}

const overRate = { frames: 'tooManyFrames', floods: 'tooManyFloods', syncs: 'tooManySyncs', pieces: 'tooManyPieces' };

/** Whether the rate of a link allows `count` more; if not, that is counted. */
export function admits(step: PhoneStep, from: NodeId, bucket: keyof Buckets, count = 1): boolean {
  const buckets = takeTokens(neighbourOf(step, from)!.buckets, bucket, step.mono, count);
  if (buckets === undefined) {
    step.reject(overRate[bucket]);
  } else changeNeighbour(step, from, { buckets });
  return buckets !== undefined;
}

/** A command to the vault whose answer goes to the handler of its `kind` in phone.ts. */
export type VaultRequest =
  | { readonly kind: 'begun' }
  | { readonly kind: 'keysSaved' }
  | { readonly kind: 'card'; readonly from: NodeId; readonly packet: Packet; readonly isRetry?: boolean }
  | { readonly kind: 'sealed'; readonly id: string; readonly to: NodeId }
  | { readonly kind: 'opened'; readonly from: NodeId }
  | { readonly kind: 'written'; readonly id: string; readonly to: NodeId | null }
  | { readonly kind: 'kept'; readonly read: Read; readonly arrival: Arrival }
  | { readonly kind: 'listed'; readonly reader: Reader }
  | { readonly kind: 'forgotten' };

export type VaultRequestOf<Kind extends VaultRequest['kind']> = Extract<VaultRequest, { readonly kind: Kind }>;
export type Answer = EventOf<'vaultDone' | 'vaultRefused'>;

export const askVault = (step: PhoneStep, request: VaultRequest, call: VaultCall): void => step.vault(request, call);

export function check(step: PhoneStep, arrival: Arrival, call: VaultCall): void {
  step.set({ checking: arrival });
  step.vault('check', call);
}
