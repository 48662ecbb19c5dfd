import { record } from '../../../authoring/actors/define.ts';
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
import { adopt, patch, step, type AggregatorContext, type Draft } from './context.ts';
import { askForRemoval } from './removing.ts';
import { wishForRoster } from './reseating.ts';

const isWorker = (node: NodeId): boolean => parseNodeId(node)?.role === 'worker';

export const followRoster = step((draft, event) => {
  if (event.type !== 'rosterChanged') return;
  adopt(draft, wishForRoster(draft.context.agreement, event));
  if (event.decliners !== undefined) patch(draft, { decliners: event.decliners });
  followWorkers(draft, event);
});

function followWorkers(draft: Draft, { nodes, removed, publicKeys }: RosterChanged): void {
  const { declaredWorkers, foundingWorkers = declaredWorkers, decliners = [], ledger } = draft.context;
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
  patch(draft, {
    publicKeys,
    foundingWorkers,
    removedWorkers,
    declaredWorkers: keepsVersion ? expected : declaredWorkers,
  });
  dropRemovedWorkers(draft);
}

/** A site may decline after a restart. One that still speaks has taken that back, and the list has yet to say so. */
function listSilentDecliners({ decliners = [], workers, options }: AggregatorContext): NodeId[] {
  const detectsSilence = options.suspectAt !== null && options.heartbeatEvery !== null;
  return decliners.filter((node) => !detectsSilence || rowOf(workers, node)?.suspected === true);
}

/** The periodic check repeats this, because a worker may be admitted, or handed to this member, after its removal. */
export function dropRemovedWorkers(draft: Draft): void {
  for (const worker of [...(draft.context.removedWorkers ?? []), ...listSilentDecliners(draft.context)]) {
    const { ledger, workers } = draft.context;
    if (!takesPart(ledger, worker) || rowOf(workers, worker)?.leaving !== null) continue;
    draft.commands.push(record('worker-left', { worker }));
    askForRemoval(draft, worker, 'left', []);
  }
}
