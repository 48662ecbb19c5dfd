/** Aims the faults of a hunt at the nodes that take part, if the app's rounds ask only some. */
import type { Adjustment, ObservedRun } from '../../authoring/actors/baseline-learner.ts';
import { observing } from '../../kernel/properties.ts';
import type { FlowerData } from '../../protocols/flower/observations.ts';

const { isKind } = observing<FlowerData>();

/**
 * The fewest nodes that got the messages of one round and type. A request for set-up goes to one node, and is left out.
 */
function countFewestAsked({ observations }: ObservedRun): number {
  const asked = new Map<string, Set<string>>();
  for (const observation of observations) {
    if (!isKind(observation, 'flower-pulled') || observation.data.type.startsWith('get_')) continue;
    const batch = `${observation.data.round} ${observation.data.type}`;
    asked.set(batch, (asked.get(batch) ?? new Set<string>()).add(observation.node));
  }
  return [...asked.values()].reduce((fewest, { size }) => Math.min(fewest, size), Infinity);
}

/** Whether the user's own keys leave room for `chaos.observers`. */
function mayAim({ isWritten }: ObservedRun): boolean {
  const strikesNodes = !isWritten('chaos.atOnce') || isWritten('chaos.atOnce.supernode');
  return strikesNodes && !isWritten('chaos.observers') && !isWritten('machines');
}

/** The setting for a baseline run in which a round has left nodes out. A fault of such a node would show nothing. */
export function aimAtSampledNodes(run: ObservedRun): Adjustment {
  const nodes = run.observations.filter(({ kind }) => kind === 'flower-node-started').length;
  const asked = countFewestAsked(run);
  if (asked >= nodes || !mayAim(run)) return { settings: {}, notes: [] };

  const note = `A round asks as few as ${asked} of ${nodes} nodes, so many faults strike a node as it gets a message.`;
  return { settings: { 'chaos.observers': { supernode: 'flower-pulled' } }, notes: [note] };
}
