/**
 * What an aggregator does when the roster, the list of the network's nodes, changes.
 *
 * A new worker asks to join like any late worker, so the aggregator needs only its key. A removed worker is cut off and
 * cannot announce that it leaves, so its member asks the committee to remove it. Quorums count the workers of the
 * ledger, and therefore need no adjustment.
 */
import type { RosterChanged } from '../../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { admissionOf, takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { listsAreBlobs } from '../../../protocols/learning/round-commit/sizes.ts';
import { requestMembersOfRoster } from './committee-members.ts';
import type { AggregatorContext } from './context.ts';
import { askForRemoval } from './removing.ts';
import { storeRaftOutcome, type AggregatorStep, type EventOf } from './step.ts';
import { findWorker } from './worker-table.ts';

const isWorker = (node: NodeId): boolean => parseNodeId(node)?.role === 'worker';

/** Adapts the committee's membership and the expected workers to a new roster. */
export function followRoster(step: AggregatorStep, event: EventOf<'rosterChanged'>): void {
  storeRaftOutcome(step, requestMembersOfRoster(step.state.agreement, event));
  if (event.decliners !== undefined) step.set({ decliners: event.decliners });
  followWorkers(step, event);
}

function followWorkers(step: AggregatorStep, { nodes, removed, publicKeys }: RosterChanged): void {
  const { declaredWorkers, foundingWorkers = declaredWorkers, decliners = [], ledger } = step.state;
  const removedWorkers = removed.filter(isWorker);
  // The scenario's workers are expected even before they redeem their invitations and so enter the roster.
  const listed = Math.max(nodes.filter(isWorker).length, foundingWorkers - removedWorkers.length);
  // A worker that declined only after its admission has joined, so it stays among the expected workers.
  const declining = decliners.filter(
    (node) => isWorker(node) && nodes.includes(node) && admissionOf(ledger, node) === undefined,
  );
  const expected = Math.max(1, listed - declining.length);
  // The number of workers decides whether their lists travel as blobs, and that format cannot change in a training.
  const keepsListFormat = listsAreBlobs(expected) === listsAreBlobs(foundingWorkers);
  step.set({
    publicKeys,
    foundingWorkers,
    removedWorkers,
    declaredWorkers: keepsListFormat ? expected : declaredWorkers,
  });
  dropRemovedWorkers(step);
}

/**
 * The workers that have declined the training, as a site may after a restart, and have fallen silent. A worker that
 * still sends heartbeats has withdrawn its refusal, although the list of decliners does not show that yet.
 */
function listSilentDecliners({ decliners = [], workers, options }: AggregatorContext): NodeId[] {
  const detectsSilence = options.suspectAt !== null && options.heartbeatEvery !== null;
  return decliners.filter((node) => !detectsSilence || findWorker(workers, node)?.suspected === true);
}

/**
 * Asks the committee to remove the served workers that have left the roster or declined. The periodic check repeats
 * this, because such a worker may be admitted, or handed to this member, later.
 */
export function dropRemovedWorkers(step: AggregatorStep): void {
  for (const worker of [...(step.state.removedWorkers ?? []), ...listSilentDecliners(step.state)]) {
    const { ledger, workers } = step.state;
    if (!takesPart(ledger, worker) || findWorker(workers, worker)?.leaving !== null) continue;
    step.observe('worker-left', { worker });
    askForRemoval(step, worker, 'left');
  }
}
