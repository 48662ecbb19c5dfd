/**
 * Saves a whole world as a plain value, restores it, and lists the values whose blobs must be kept.
 *
 * Each part saves and loads its own state between two events. This file only decides the order of loading. Blobs come
 * first, because all other parts may name them. `chance` comes before the nodes, whose frames draw from it.
 */
import { assert } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';
import type { WorldParts } from './assembly.ts';
import type { WorldExtension } from './extension.ts';

type SavedParts = {
  blobs: Value;
  chance: Value;
  nodes: { id: NodeId; state: Value }[];
  /** The states of all other parts, by their names. */
  rest: Record<string, Value>;
};

/** The parts that a checkpoint holds under `rest`. */
function listNamedParts(parts: WorldParts): [name: string, part: Pick<WorldExtension, 'save' | 'load'>][] {
  const { timeline, network, compute, faults, lifecycle, recorder } = parts;
  const extensions = Object.fromEntries(parts.extensions.map((extension) => [extension.name, extension]));
  return Object.entries({ timeline, network, compute, faults, lifecycle, recorder, ...extensions });
}

/** All values in the world that may name blobs. */
export function* listRoots({ byIndex, timeline, network, compute, extensions }: WorldParts): Generator<Value> {
  for (const node of byIndex) yield* node.values();
  yield* timeline.values();
  yield* network.values();
  yield* compute.values();
  for (const extension of extensions) yield* extension.roots();
}

/** Returns the state of all parts and blobs. */
export function saveParts(parts: WorldParts, blobs: BlobStore): ValueMap {
  return {
    blobs: blobs.save(),
    chance: parts.chance.save(),
    nodes: parts.byIndex.map((node) => ({ id: node.id, state: node.save() })),
    rest: Object.fromEntries(listNamedParts(parts).map(([name, part]) => [name, part.save()])),
  } satisfies SavedParts;
}

/** Loads the result of `saveParts` into a world that was built with the same options. */
export function loadParts(parts: WorldParts, blobs: BlobStore, saved: Value): void {
  const { chance, nodes, timers } = parts;
  const state = saved as SavedParts;
  blobs.load(state.blobs);
  chance.load(state.chance);

  assert(state.nodes.length === nodes.size, 'a checkpoint has other nodes than the world');
  for (const { id, state: savedNode } of state.nodes) {
    const node = nodes.get(id);
    assert(node !== undefined, () => `a checkpoint names ${id}, which this world does not have`);
    node.reseed(chance.root);
    node.load(savedNode);
  }

  for (const [name, part] of listNamedParts(parts)) part.load(state.rest[name]!);
  timers.rebuildSlots();
}
