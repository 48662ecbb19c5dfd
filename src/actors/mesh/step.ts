/** The state of a phone, and one step of it. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Step } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import type { VaultCall } from '../../kernel/vault.ts';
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
  /** Those of its announce, and the day on which they were computed; null before it. */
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
}

export type PhoneStep = Step<Phone, MeshFrame, MeshData & Record<string, ValueMap>>;

/** Keys compare faster than ids, and duplicates are mostly of recent packets. */
export function findStored(entries: readonly Stored[], id: string): Stored | undefined {
  const key = filterKey(id);
  return entries.findLast((one) => one.key === key && one.id === id);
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

/** Whether the rate of a link allows `count` more; if not, that is counted. */
export function admits(step: PhoneStep, from: NodeId, bucket: keyof Buckets, count = 1): boolean {
  const buckets = takeTokens(neighbourOf(step, from)!.buckets, bucket, step.mono, count);
  if (buckets === undefined) {
    step.reject({ frames: 'tooManyFrames', floods: 'tooManyFloods', syncs: 'tooManySyncs' }[bucket]);
  } else changeNeighbour(step, from, { buckets });
  return buckets !== undefined;
}

export function check(step: PhoneStep, arrival: Arrival, call: VaultCall): void {
  step.set({ checking: arrival });
  step.vault('check', call);
}
