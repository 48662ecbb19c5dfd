/**
 * The whole world as a plain value, and back.
 *
 * Every part turns itself into a plain value; this file only says which parts there are and in
 * which order they come back. Chance comes before the nodes, whose frames draw from it, and blobs
 * before everything that names them.
 */
import type { ComputeFault, DiskFault } from '../faults/faults.ts';
import { assert } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import type { DnsFault } from '../kernel/user-code/program-chart.ts';
import type { Chance } from './chance.ts';
import type { NodeStatus, SimNode, StalledSave } from './node/sim-node.ts';
import type { Pending } from './timeline.ts';

/**
 * Something that is a plain value at any moment between two events. Neither the part that saved it nor one that loads
 * it changes it.
 */
interface Saved {
  save(): Value;
  load(saved: Value): void;
}

/** What `SimNode.save` gives. */
export interface SavedNode {
  hosted: Value;
  clock: Value;
  disk: Value;
  uses: Value;
  status: NodeStatus;
  version?: string;
  assignment?: ValueMap;
  isLeaving?: true;
  pausedBy: [string, true][];
  slowedBy: [string, number][];
  diskFaults: [string, DiskFault][];
  dnsFaults?: [string, DnsFault][];
  computeFaults: [string, ComputeFault][];
  stalledSaves: StalledSave[];
  busyUntil: Micros;
  wakePending: boolean;
  mailbox: Pending[];
  secrets?: Value;
  latest?: { key: DrawKey; step: number };
}

export interface WorldParts {
  readonly blobs: BlobStore;
  readonly chance: Chance;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  /** All other parts, by name. */
  readonly rest: Readonly<Record<string, Saved>>;
}

export function checkpointOf({ blobs, chance, nodes, rest }: WorldParts): ValueMap {
  return {
    blobs: blobs.save(),
    chance: chance.save(),
    nodes: [...nodes.values()].map((node) => ({ id: node.id, state: node.save() })),
    rest: Object.fromEntries(Object.entries(rest).map(([name, part]) => [name, part.save()])),
  };
}

/** Puts a checkpoint into a world that was built with the same options. */
export function restoreCheckpoint({ blobs, chance, nodes, rest }: WorldParts, value: Value): void {
  const state = value as unknown as {
    blobs: Value;
    chance: Value;
    nodes: { id: NodeId; state: Value }[];
    rest: Record<string, Value>;
  };
  blobs.load(state.blobs);
  chance.load(state.chance);
  assert(state.nodes.length === nodes.size, 'a checkpoint has other nodes than the world');
  for (const { id, state: saved } of state.nodes) {
    const node = nodes.get(id);
    assert(node !== undefined, () => `a checkpoint names ${id}, which this world does not have`);
    node.reseed(chance.root);
    node.load(saved);
  }
  for (const [name, part] of Object.entries(rest)) part.load(state.rest[name]!);
}
