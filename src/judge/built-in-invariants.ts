/**
 * Properties of the worlds themselves (simulator and live nodes), which hold in every run, for all roles.
 *
 * They fold over observations that worlds make of themselves: `world-save-acknowledged`, `world-restored` and
 * `world-killed`. They concern only disks and the incarnations of nodes; a protocol states its own invariants. A
 * violation means that the world or a role's host has a bug, not the network under test.
 */
import { compareText } from '../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../kernel/properties.ts';
import type { WorldData } from '../kernel/verdicts/world-kinds.ts';

const { property } = observing<WorldData>();

/** What a node's disk has acknowledged, by record key. */
type Promised = {
  revision: number;
  removed: boolean;
  /** Sequence number of the acknowledgement, for the fact in a verdict. */
  sequence: number;
  at: number;
};

type DiskState = {
  nodes: { [node: string]: { [key: string]: Promised } };
  /** By node, the keys of its latest acknowledged removals, oldest first. */
  removals?: { [node: string]: string[] };
};

/** At least this many of a node's latest removals are checked. A compacted log has removals without end. */
const removalsRemembered = 16_384;

/** Acknowledged records come back after a restart unless a declared disk fault hit them. */
export const acknowledgedRecordsComeBack: Property<DiskState> = property({
  name: 'acknowledged records come back unless a declared disk fault hit them',
  kind: 'always',
  watches: ['world-save-acknowledged', 'world-restored', 'world-records-emptied'],
  start: () => ({ nodes: {} }),
  observe(state, observation) {
    if (observation.kind === 'world-records-emptied') {
      delete state.nodes[observation.node];
      return irrelevant;
    }
    const promises = (state.nodes[observation.node] ??= {});
    if (observation.kind === 'world-restored') return checkRestored(state, promises, observation);
    const { key, revision, removed } = observation.data;
    promises[key] = { revision, removed: removed === true, sequence: observation.sequence, at: observation.at };
    if (removed === true) noteRemoval(state, observation.node, key);
    return irrelevant;
  },
});

function noteRemoval(state: DiskState, node: string, key: string): void {
  state.removals ??= {};
  const removals = (state.removals[node] ??= []);
  if (removals.push(key) < 2 * removalsRemembered) return;
  const promises = state.nodes[node]!;
  const earlier = removals.splice(0, removalsRemembered);
  const latest = new Set(removals);
  for (const old of earlier) if (promises[old]?.removed === true && !latest.has(old)) delete promises[old];
}

function checkRestored(
  state: DiskState,
  promises: { [key: string]: Promised },
  observation: ObservationOfKind<WorldData, 'world-restored'>,
): PropertyOutcome {
  const restored = observation.data;
  const keys = Object.keys(promises).sort(compareText);
  const lost = new Set(restored.lost);
  const damaged = new Set(restored.damaged);
  let outcome: PropertyOutcome = keys.length === 0 ? irrelevant : satisfied;
  for (const key of keys) {
    const promise = promises[key]!;
    // After a restore, `lost` lacks a key whose removal was on the disk but not yet acknowledged.
    const isHit = restored.backup !== undefined || lost.has(key);
    const fault = isHit ? undefined : brokenPromise(key, promise, restored, damaged);
    if (fault === undefined) continue;
    outcome = violated(
      `${observation.node} lost the acknowledged record "${key}"`,
      { sequence: promise.sequence, at: promise.at, node: observation.node, words: promiseWords(key, promise) },
      factOf(observation, fault),
    );
    break;
  }
  state.nodes[observation.node] = promisesAfter(observation, restored);
  return outcome;
}

function promiseWords(key: string, promise: Promised): string {
  return `the disk acknowledged the ${promise.removed ? 'removal' : 'save'} of "${key}", revision ${promise.revision}`;
}

/**
 * What is wrong with an acknowledged key, in words. A later revision than the acknowledged one is correct: a
 * crash may keep saves that were never acknowledged.
 */
function brokenPromise(
  key: string,
  promise: Promised,
  restored: WorldData['world-restored'],
  damaged: ReadonlySet<string>,
): string | undefined {
  if (damaged.has(key)) return `"${key}" came back damaged, and no disk fault was declared`;
  const revision = [restored.revisions, restored.removed ?? {}].find((table) => Object.hasOwn(table, key))?.[key];
  if (revision === undefined) return promise.removed ? undefined : `"${key}" did not come back`;
  if (revision < promise.revision) return `"${key}" came back as revision ${revision}`;
  return undefined;
}

/** The restored records were read from the disk, so the disk must keep them from now on. */
function promisesAfter(observation: Observation, restored: WorldData['world-restored']): { [key: string]: Promised } {
  const { sequence, at } = observation;
  const promises: { [key: string]: Promised } = {};
  for (const key of Object.keys(restored.removed ?? {})) {
    promises[key] = { revision: restored.removed![key]!, removed: true, sequence, at };
  }
  for (const key of Object.keys(restored.revisions)) {
    promises[key] = { revision: restored.revisions[key]!, removed: false, sequence, at };
  }
  return promises;
}

type LifeState = { killed: { [node: string]: { incarnation: number; sequence: number; at: number } } };

/** Between its end and its next start a node's disk acknowledges nothing, and no incarnation ends twice. */
export const deadNodesAcknowledgeNothing: Property<LifeState> = property({
  name: 'dead nodes acknowledge nothing',
  kind: 'always',
  watches: ['world-killed', 'world-restored', 'world-save-acknowledged'],
  start: () => ({ killed: {} }),
  observe(state, observation) {
    const { node, sequence, at } = observation;
    const end = state.killed[node];
    if (observation.kind === 'world-restored') {
      delete state.killed[node];
      return irrelevant;
    }
    if (observation.kind === 'world-killed') {
      const { incarnation } = observation.data;
      state.killed[node] = { incarnation, sequence, at };
    }
    if (end === undefined) return observation.kind === 'world-killed' ? satisfied : irrelevant;
    const earlier = { sequence: end.sequence, at: end.at, node, words: `incarnation ${end.incarnation} was killed` };
    const later = observation.kind === 'world-killed' ? 'was killed again' : 'acknowledged a save';
    return violated(`${node} ${later} without having been started`, earlier, factOf(observation, `the node ${later}`));
  },
});

/** The invariants of the worlds, for every run. */
export const builtInInvariants: readonly Property[] = [acknowledgedRecordsComeBack, deadNodesAcknowledgeNothing];
