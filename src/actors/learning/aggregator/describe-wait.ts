/** Says for whom an aggregator waits: in the log and status of a live node, and in the message of a stalled run. */
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { countTakingPart, openSelection } from '../../../protocols/learning/round-commit/ledger.ts';
import { lostRoundsAdvice } from '../../../protocols/learning/training/rules.ts';
import { heldIndex } from '../../../protocols/raft/rules.ts';
import { listRosterRows } from '../roster-tree.ts';
import { rowOf } from '../roster.ts';
import { isOver, leads, type AggregatorContext } from './context.ts';
import { listAwaitedWorkers } from './secure-sums.ts';
import { offeredParts } from './serving-members.ts';
import { awaitedSites, siteRequestOf, isSameSiteRequest } from './site-requests.ts';
import { findWorker } from './worker-table.ts';

/** A sentence names this many nodes at most, and only counts the others. */
const namedNodesMax = 8;

/** A sentence such as "round 3 waits for an update from worker-01"; undefined if this member waits for no node. */
export function describeAggregatorWait(context: AggregatorContext): string | undefined {
  if (context.agreement.standing === 'returning') return describeRecovery(context);

  const awaited = describeAwaited(context);
  return awaited && hasWorkersAhead(context) ? `${awaited}. ${lostRoundsAdvice}` : awaited;
}

/**
 * Whether a worker knows a later round than the open one, which shows that the committee has lost rounds. Only a leader
 * that has applied its whole log can tell, because any other member may merely lag.
 */
function hasWorkersAhead(context: AggregatorContext): boolean {
  const { agreement, ledger, workers } = context;
  const isUpToDate = leads(context) && heldIndex(agreement) === ledger.index;
  return isUpToDate && listRosterRows(workers).some(({ knownRound }) => knownRound > ledger.round + 1);
}

/** Names the members that a recovering one still needs (protocols/raft/returning.ts). */
function describeRecovery(context: AggregatorContext): string {
  const { self, members, told } = context.agreement;
  const unanswered = members.filter((member) => member !== self && !told.some(({ node }) => node === member));
  const awaited = listNodes(context, unanswered) ?? 'the members that were added or removed';
  const advice = 'Start them, restore them from backups, or begin another training';
  return `${self} may have lost records, and votes only after other members answer: it waits for ${awaited}. ${advice}`;
}

function describeAwaited(context: AggregatorContext): string | undefined {
  const { round, model } = context.ledger;
  const siteWait = describeSiteWait(context);
  if (isOver(context) && siteRequestOf(context)?.purpose !== 'evaluate') return siteWait;

  const urgent = describeCommitteeWait(context) ?? siteWait;
  if (urgent !== undefined || model === null || isOver(context)) return urgent;

  const awaited =
    countTakingPart(context.ledger) === 0
      ? describeMissingJoins(context)
      : (describeMissingAnswers(context) ?? describeMissingUpdates(context) ?? describeMissingParts(context));
  return awaited && `round ${round + 1} waits for ${awaited}`;
}

/**
 * A node's name, with a remark if it is suspected or ahead of the committee. A worker stays ahead if the committee has
 * lost rounds, as after a restore from an old backup.
 */
function describeNode({ workers, watched, ledger }: AggregatorContext, node: NodeId): string {
  const worker = findWorker(workers, node);
  if ((worker ?? rowOf(watched, node))?.suspected === true) return `${node} (silent)`;
  const knownRound = worker?.knownRound ?? 0;
  return knownRound > ledger.round + 1 ? `${node} (already in round ${knownRound})` : node;
}

/** Lists nodes in id order. Undefined if there are none. */
function listNodes(context: AggregatorContext, nodes: readonly NodeId[]): string | undefined {
  if (nodes.length === 0) return undefined;
  const names = inIdOrder(nodes)
    .slice(0, namedNodesMax)
    .map((node) => describeNode(context, node));
  return names.join(', ') + (nodes.length > names.length ? ` and ${nodes.length - names.length} more` : '');
}

function describeCommitteeWait(context: AggregatorContext): string | undefined {
  const { agreement, ledger } = context;
  const { leader, members, self } = agreement;
  const isCommitting = leads(context) && heldIndex(agreement) > ledger.index;
  if (leader !== null && !isCommitting) return undefined;
  if (!members.includes(self)) return undefined;

  const voters = members.length === 1 ? `the disk of ${self}` : `a quorum of ${listNodes(context, members)}`;
  return `${isCommitting ? `entry ${ledger.index + 1} of the log` : 'the election of a leader'} waits for ${voters}`;
}

function describeSiteWait(context: AggregatorContext): string | undefined {
  const { survey } = context;
  if (survey === undefined || !isSameSiteRequest(survey.errand, siteRequestOf(context))) return undefined;

  const { round, purpose } = survey.errand;
  const sites = listNodes(context, awaitedSites(context, survey));
  return sites && `round ${round} waits for ${sites} to ${purpose === 'keep' ? 'receive' : 'evaluate'} its model`;
}

function describeMissingJoins(context: AggregatorContext): string | undefined {
  if (!leads(context)) return undefined;
  const { publicKeys, decliners = [], removedWorkers = [] } = context;
  const applicants = listRosterRows(context.applicants).map(({ node }) => node);
  const notAwaited = new Set([...applicants, ...decliners, ...removedWorkers]);
  const absent = Object.keys(publicKeys).filter(
    (node) => parseNodeId(node)?.role === 'worker' && !notAwaited.has(node),
  );
  return `${listNodes(context, absent) ?? 'more workers'} to join`;
}

/**
 * Names the workers that a secure sum waits for. Between two attempts, those are the ones that sent no keys last time.
 */
function describeMissingAnswers(context: AggregatorContext): string | undefined {
  if (!leads(context)) return undefined;
  const { secureSum, ledger, absent = [] } = context;
  const withoutKeys = openSelection(ledger) === undefined ? absent : [];
  const workers = listNodes(context, secureSum ? listAwaitedWorkers(secureSum) : withoutKeys);
  return (
    workers &&
    `${workers} in the step "${secureSum?.serving?.step ?? 'keys'}" of its secure sum (training.secureAggregation)`
  );
}

/**
 * Names the workers that owe an update. That includes suspected ones, because a round without a quorum waits for their
 * return.
 */
function describeMissingUpdates(context: AggregatorContext): string | undefined {
  const owing = listRosterRows(context.workers)
    .filter(({ update, leaving, resting }) => update === null && leaving === null && resting !== true)
    .map(({ node }) => node);
  const workers = listNodes(context, owing);
  return workers && `an update from ${workers}`;
}

function describeMissingParts(context: AggregatorContext): string | undefined {
  if (!leads(context)) return undefined;
  const { options, ledger, agreement } = context;
  if (options.selection !== undefined && openSelection(ledger) === undefined) return 'enough available workers';

  const parts = offeredParts(context).filter(({ complete }) => complete);
  const owing = agreement.bulletin.serving.filter((member) => !parts.some(({ node }) => node === member));
  const members = listNodes(context, owing);
  return members && `the updates collected by ${members}`;
}
