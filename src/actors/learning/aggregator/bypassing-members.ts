/**
 * How the committee bypasses a member that reaches the other members, but not its workers or clients.
 *
 * To that member, such nodes look dead. But the nodes keep asking the other members, which redirect them in vain and
 * after a while report them as stranded. The member probes a reported node, because the link may only be slow. If the
 * probe gets no answer, the member gives up the lead. If the node is a worker, the member also stops serving workers.
 */
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { giveUpLead } from '../../../protocols/learning/round-commit/committee.ts';
import { takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { retransmissionTimeoutUs } from '../../../protocols/learning/training/transfers.ts';
import { listRosterRows, findRow, putRow } from '../roster-tree.ts';
import { makeNodeTable } from '../roster.ts';
import { openNextRound, reassignWorkers, membersOfWorker } from './assigning-workers.ts';
import { isSelected } from './cohort.ts';
import { leads, type AggregatorContext, type Stray } from './context.ts';
import { applyRaftOutcome } from './raft-member.ts';
import { bypassedMembers, republishServing } from './serving-members.ts';
import type { AggregatorStep, EventOf } from './step.ts';

/**
 * A node is stranded after it has asked in vain for this long. Each report doubles the node's next wait, so that one
 * node cannot disturb every round.
 */
const strandedAfterUs: Micros = 10_000_000;
/** A node's requests are forgotten once it has not asked for this long. */
const forgottenAfterUs: Micros = 240_000_000;
const probeTimeoutUs: Micros = 5_000_000;
/** Nodes turn to another member after this many attempts. */
const attemptsPerMember = 4;
/** A leader that has handed over does not stand for election for this many time-outs, so that another member wins. */
const electionTimeoutsToAbstain = 5;
/**
 * A bypassed member may serve again early, so that another member can be bypassed, but not before this time has passed.
 */
const bypassedUsMin: Micros = 20_000_000;

// What a member does when it gets the requests of another member's node.

/** Tracks a selected worker of another member if its heartbeat shows that it has not received the open round. */
export function trackStrayHeartbeat(step: AggregatorStep, worker: NodeId, round: number): void {
  if (round < step.state.openRound && isSelected(step.state, worker)) trackAndReportStray(step, worker, round);
}

/** Tracks a worker or client whose request another member must answer, once it has tried that member in vain. */
export function trackStrayRequest(step: AggregatorStep, node: NodeId, attempt: number): void {
  if (attempt > attemptsPerMember) trackAndReportStray(step, node, 0);
}

/**
 * Records since when a node has asked this member in vain. Once that has lasted too long, reports the node as stranded
 * to the member that should answer it.
 */
function trackAndReportStray(step: AggregatorStep, node: NodeId, round: number): void {
  const context = step.state;
  const nowUs = step.mono;
  const { agreement, ledger, strays = makeNodeTable<Stray>([]) } = context;
  if (agreement.leader === null) return;
  const member = takesPart(ledger, node) ? membersOfWorker(context, node)?.server : agreement.leader;
  if (member === undefined || member === agreement.self) return;
  const storedStray = findRow(strays, node);
  const recentStray =
    storedStray !== undefined && nowUs - storedStray.latestUs < forgottenAfterUs ? storedStray : undefined;
  const sinceUs = recentStray?.member === member && recentStray.round === round ? recentStray.sinceUs : nowUs;
  const waitUs = recentStray?.waitUs ?? strandedAfterUs + estimateModelTransferUs(context);
  const isStranded = nowUs - sinceUs >= waitUs;
  const wait = isStranded ? { sinceUs: nowUs, waitUs: 2 * waitUs } : { sinceUs, waitUs };
  step.set({ strays: putRow(strays, { node, member, round, latestUs: nowUs, ...wait }) });
  if (isStranded) step.send(member, { kind: 'NodeStranded', node });
}

/** How long the model may take to reach a worker, estimated from the link to one of this member's own workers. */
function estimateModelTransferUs({ ledger, workers }: AggregatorContext): Micros {
  return retransmissionTimeoutUs(
    { bytes: ledger.model?.bytes ?? 0, tries: 1 },
    listRosterRows(workers)[0]?.pace ?? null,
    0,
  );
}

// What a member does when a node cannot reach it.

/** Probes a node that another member has reported as unable to reach this member, unless a probe is under way. */
function probeStrandedNode(step: AggregatorStep, { from, message }: EventOf<'NodeStranded'>): void {
  if (!acceptMember(step, from)) return;
  const { node } = message;
  if (step.state.probe) return;
  step.set({ probe: { node, sentUs: step.mono } });
  step.send(node, { kind: 'ReachProbed' });
}

function endProbe(step: AggregatorStep, { from }: EventOf<'ReachConfirmed'>): void {
  if (from === step.state.probe?.node) step.set({ probe: null });
}

/**
 * If the probed node has not answered in time, this member is cut off from it, and hands its duties to other members.
 */
export function handOverIfProbeUnanswered(step: AggregatorStep): void {
  const { probe } = step.state;
  if (!probe || step.mono - probe.sentUs < probeTimeoutUs) return;
  step.set({ probe: null });
  if (parseNodeId(probe.node)?.role === 'worker') handOverWorkersAndLead(step);
  else handOverLead(step);
}

/** Hands this member's workers and its lead to the other members, unless too many members have just done the same. */
export function handOverWorkersAndLead(step: AggregatorStep): void {
  const { self, members } = step.state.agreement;
  if (!bypassMember(step, self)) return;
  for (const member of members) if (member !== self) step.send(member, { kind: 'ServingDeclined' });
  handOverLead(step);
}

function handOverLead(step: AggregatorStep): void {
  if (!leads(step.state)) return;
  const { agreement, committee } = step.state;
  step.set({ abstainsUntilUs: step.mono + electionTimeoutsToAbstain * committee.electionTimeout });
  applyRaftOutcome(step, giveUpLead(agreement, 'unreachable'));
}

// What every member does when another member declines to serve workers.

function bypassDecliningMember(step: AggregatorStep, { from }: EventOf<'ServingDeclined'>): void {
  if (acceptMember(step, from)) bypassMember(step, from);
}

/** Whether at least half of the members would still serve workers if this node were bypassed. */
export function hasRoomToBypass(step: AggregatorStep, node: NodeId): boolean {
  const otherBypassed = bypassedMembers(step).filter((member) => member.node !== node);
  return otherBypassed.length < Math.floor(step.state.agreement.members.length / 2);
}

/**
 * Takes a member off the serving list for a while, and returns whether it did. If too few members would serve, the
 * member that has been bypassed longest serves again.
 */
export function bypassMember(step: AggregatorStep, node: NodeId): boolean {
  const contextBefore = step.state;
  const otherBypassed = bypassedMembers(step).filter((member) => member.node !== node);
  if (!hasRoomToBypass(step, node)) {
    const oldest = otherBypassed.shift();
    if (oldest === undefined || step.mono - oldest.sinceUs < bypassedUsMin) return false;
  }
  step.set({ bypassed: [...otherBypassed, { node, sinceUs: step.mono }] });
  if (!leads(contextBefore)) return true;
  step.observe('aggregator-bypassed', { aggregator: node });
  republishServing(step);
  reassignWorkers(step, contextBefore);
  openNextRound(step);
  return true;
}

/** Returns whether the sender is a member of the committee, and rejects its message if it is not. */
function acceptMember(step: AggregatorStep, from: NodeId): boolean {
  const isMember = step.state.agreement.members.includes(from);
  if (!isMember) step.reject('foreignMember', from);
  return isMember;
}

export const bypassHandlers = { probeStrandedNode, endProbe, bypassDecliningMember };
