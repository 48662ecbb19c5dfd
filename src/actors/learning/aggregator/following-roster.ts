/**
 * What an aggregator does when the roster changes.
 *
 * A new worker asks to join like any late one, so only its key is needed. A removed one is cut off and cannot say that
 * it leaves, so the committee says so in its place. Quorums count the workers of the ledger, and follow by themselves.
 */
import type { RosterChanged } from '../../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { admissionOf, takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { listsAreBlobs } from '../../../protocols/learning/round-commit/sizes.ts';
import { rowOf } from '../roster.ts';
import type { AggregatorContext } from './context.ts';
import { askForRemoval } from './removing.ts';
import { membersAfterRoster } from './reseating.ts';
import { storeRaftOutcome, type AggregatorStep, type EventOf } from './step.ts';

const isWorker = (node: NodeId): boolean => parseNodeId(node)?.role === 'worker';

export function followRoster(step: AggregatorStep, event: EventOf<'rosterChanged'>): void {
  storeRaftOutcome(step, membersAfterRoster(step.state.agreement, event));
  if (event.decliners !== undefined) step.set({ decliners: event.decliners });
  followWorkers(step, event);
}

function followWorkers(step: AggregatorStep, { nodes, removed, publicKeys }: RosterChanged): void {
  const { declaredWorkers, foundingWorkers = declaredWorkers, decliners = [], ledger } = step.state;
  const removedWorkers = removed.filter(isWorker);
  // A founder that has yet to redeem its invitation is awaited, although the roster lacks it.
  const listed = Math.max(nodes.filter(isWorker).length, foundingWorkers - removedWorkers.length);
  // A worker that was admitted before it declined has come, and counts as that.
  const declining = decliners.filter(
    (node) => isWorker(node) && nodes.includes(node) && admissionOf(ledger, node) === undefined,
  );
  const expected = Math.max(1, listed - declining.length);
  // The number of founders has decided the version of the protocol.
  const keepsVersion = listsAreBlobs(expected) === listsAreBlobs(foundingWorkers);
  step.set({
    publicKeys,
    foundingWorkers,
    removedWorkers,
    declaredWorkers: keepsVersion ? expected : declaredWorkers,
  });
  dropRemovedWorkers(step);
}

/** A site may decline after a restart. One that still speaks has taken that back, and the list has yet to say so. */
function listSilentDecliners({ decliners = [], workers, options }: AggregatorContext): NodeId[] {
  const detectsSilence = options.suspectAt !== null && options.heartbeatEvery !== null;
  return decliners.filter((node) => !detectsSilence || rowOf(workers, node)?.suspected === true);
}

/** The periodic check repeats this, because a worker may be admitted, or handed to this member, after its removal. */
export function dropRemovedWorkers(step: AggregatorStep): void {
  for (const worker of [...(step.state.removedWorkers ?? []), ...listSilentDecliners(step.state)]) {
    const { ledger, workers } = step.state;
    if (!takesPart(ledger, worker) || rowOf(workers, worker)?.leaving !== null) continue;
    step.observe('worker-left', { worker });
    askForRemoval(step, worker, 'left', []);
  }
}
