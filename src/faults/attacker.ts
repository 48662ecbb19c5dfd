/**
 * The interface between the simulator and a fault that attacks secrets, such as `steal` or `intrude`. Such a fault
 * exists only in the simulator, is active from the start of the run, and switches real cryptography on.
 */
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { Primitives } from '../crypto/primitives.ts';
import type { VaultEntry } from '../crypto/vault.ts';
import type { Frame } from '../host/frames.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Message } from '../kernel/contract.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { TaskContext } from '../kernel/node/tasks.ts';
import type { Micros } from '../kernel/time.ts';

/** What an act gave to `markSecret`. */
export type MarkedSecret = { readonly name: string; readonly bytes: Uint8Array };

export interface AttackerWorld {
  readonly primitives: Primitives;
  readonly blobs: TaskContext;
  readonly nodes: readonly NodeId[];
  now(): Micros;
  roleOf(node: NodeId): RoleDefinition;
  /** A node's vault; only the entries on disk if it is down. */
  entriesOf(node: NodeId): readonly VaultEntry[];
  /** All values in a node's memory and on its disk, without the bytes of blobs. */
  valuesOf(node: NodeId): readonly Value[];
  /** The secrets that a node has marked in all its incarnations, oldest first. */
  markedBy(node: NodeId): readonly MarkedSecret[];
  /** Delivers a message under any sender's name. Injections arrive in order, each at least 1 µs later. */
  inject(from: NodeId, to: NodeId, message: Message): void;
  /** Calls the attacker's `wake` later. */
  wakeAfter(delayUs: Micros): void;
  /** An observation of the world about a node; its kind begins with `world-`. */
  observe(node: NodeId, kind: string, data: ValueMap): void;
  hit(what: string, node: NodeId): void;
}

export interface Attacker {
  /** The run begins; not called in a world that is restored from a checkpoint. */
  begin?(): void;
  /** Every frame as it leaves its sender, also to a name that is no node. Returning true withholds it. */
  heard?(frame: Pick<Frame, 'from' | 'to' | 'message' | 'plain'>): boolean;
  /** Every observation of a node. */
  observed?(node: NodeId, kind: string, data: ValueMap): void;
  /** Called through `NodeFaults.attack`. Returns whether that is a hit. */
  strike?(node: NodeId): boolean;
  wake?(): void;
  /** Its state as a plain value that it will not change. The blobs that it names are kept. */
  save(): Value;
  load(saved: Value): void;
}
