import { record, reject, send } from '../../../authoring/actors/define.ts';
/**
 * How the committee goes around a member that reaches the other members, but not its workers or clients.
 *
 * To that member, such nodes look dead. But they keep asking the others, who redirect them in vain and then report them
 * as stranded. The member probes a reported node, whose link may only be slow. Without an answer it steps aside.
 */
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { giveUpLead } from '../../../protocols/learning/round-commit/committee.ts';
import { takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { retransmissionTimeoutUs } from '../../../protocols/learning/training/transfers.ts';
import { findRow, putRow } from '../roster-tree.ts';
import { rosterOf } from '../roster.ts';
import { settle } from './agreement.ts';
import { isAsked } from './cohort.ts';
import { leads, patch, step, type AggregatorContext, type Draft, type Stray } from './context.ts';
import { openNextRound, redivide, serverOf } from './dividing.ts';
import { bypassedMembers, republishServing } from './leadership.ts';

/**
 * A node is stranded after it has asked for this long. Each report doubles it, so one node cannot unsettle all rounds.
 */
const strandedAfterUs: Micros = 10_000_000;
/** A node that has not asked for this long starts afresh. */
const forgottenAfterUs: Micros = 240_000_000;
const probeTimeoutUs: Micros = 5_000_000;
/** Nodes turn to another member after this many attempts. */
const attemptsPerMember = 4;
/** Election time-outs for which a leader that stepped aside does not stand, so that another member wins. */
const abstainedTimeouts = 5;
/** A bypassed member gives its place to another one no sooner than this. */
const bypassedUsMin: Micros = 20_000_000;

// As the member that a node turns to.

/** Notes the heartbeat of another member's worker, which names the newest round that it got. */
export function noteStrayHeartbeat(draft: Draft, worker: NodeId, round: number): void {
  if (round < draft.context.openRound && isAsked(draft.context, worker)) noteStray(draft, worker, round);
}

/** Notes a request of a worker or client that another member must answer. */
export function noteStrayRequest(draft: Draft, node: NodeId, attempt: number): void {
  if (attempt > attemptsPerMember) noteStray(draft, node, 0);
}

function noteStray(draft: Draft, node: NodeId, round: number): void {
  const { context, nowUs } = draft;
  const { agreement, ledger, strays = rosterOf<Stray>([]) } = context;
  if (agreement.leader === null) return;
  const member = takesPart(ledger, node) ? serverOf(context, node)?.server : agreement.leader;
  if (member === undefined || member === agreement.self) return;
  const found = findRow(strays, node);
  const known = found !== undefined && nowUs - found.latestUs < forgottenAfterUs ? found : undefined;
  const sinceUs = known?.member === member && known.round === round ? known.sinceUs : nowUs;
  const waitUs = known?.waitUs ?? strandedAfterUs + transferUsOf(context);
  const isStranded = nowUs - sinceUs >= waitUs;
  const wait = isStranded ? { sinceUs: nowUs, waitUs: 2 * waitUs } : { sinceUs, waitUs };
  patch(draft, { strays: putRow(strays, { node, member, round, latestUs: nowUs, ...wait }) });
  if (isStranded) draft.commands.push(send(member, { kind: 'NodeStranded', node }));
}

/** How long the model may take to reach a worker, judged by one of this member's own. */
function transferUsOf({ ledger, workers }: AggregatorContext): Micros {
  return retransmissionTimeoutUs({ bytes: ledger.model?.bytes ?? 0, tries: 1 }, workers.rows[0]?.pace ?? null, 0);
}

// As the member that it cannot reach.

export const takeStranded = step((draft, event) => {
  if (event.type !== 'NodeStranded' || !acceptMember(draft, event.from)) return;
  const { node } = event.message;
  if (draft.context.probe) return;
  patch(draft, { probe: { node, sentUs: draft.nowUs } });
  draft.commands.push(send(node, { kind: 'ReachProbed' }));
});

export const takeProbeAnswer = step((draft, event) => {
  if (event.type === 'ReachConfirmed' && event.from === draft.context.probe?.node) patch(draft, { probe: null });
});

export function watchProbe(draft: Draft): void {
  const { probe } = draft.context;
  if (!probe || draft.nowUs - probe.sentUs < probeTimeoutUs) return;
  patch(draft, { probe: null });
  if (parseNodeId(probe.node)?.role === 'worker') stepAside(draft);
  else handOverLead(draft);
}

/** Leaves its workers, and the lead, to the others. Does nothing if too many members have just done so. */
export function stepAside(draft: Draft): void {
  const { self, members } = draft.context.agreement;
  if (!bypass(draft, self)) return;
  for (const member of members) if (member !== self) draft.commands.push(send(member, { kind: 'ServingDeclined' }));
  handOverLead(draft);
}

function handOverLead(draft: Draft): void {
  if (!leads(draft.context)) return;
  const { agreement, committee } = draft.context;
  patch(draft, { abstainsUntilUs: draft.nowUs + abstainedTimeouts * committee.electionTimeout });
  settle(draft, giveUpLead(agreement, 'unreachable'));
}

// As any member.

export const takeDecline = step((draft, event) => {
  if (event.type === 'ServingDeclined' && acceptMember(draft, event.from)) bypass(draft, event.from);
});

/** Whether at least half of the members would still serve. */
export function hasRoomToBypass(draft: Draft, node: NodeId): boolean {
  const others = bypassedMembers(draft).filter((member) => member.node !== node);
  return others.length < Math.floor(draft.context.agreement.members.length / 2);
}

/** Takes a member off the serving list for a while, if need be in place of another. Tells whether it did. */
export function bypass(draft: Draft, node: NodeId): boolean {
  const { context: before, nowUs } = draft;
  const others = bypassedMembers(draft).filter((member) => member.node !== node);
  if (!hasRoomToBypass(draft, node)) {
    const oldest = others.shift();
    if (oldest === undefined || nowUs - oldest.sinceUs < bypassedUsMin) return false;
  }
  patch(draft, { bypassed: [...others, { node, sinceUs: nowUs }] });
  if (!leads(before)) return true;
  draft.commands.push(record('aggregator-bypassed', { aggregator: node }));
  republishServing(draft);
  redivide(draft, before);
  openNextRound(draft);
  return true;
}

/** Rejects a sender that is no member. */
function acceptMember({ context, commands }: Draft, from: NodeId): boolean {
  const isMember = context.agreement.members.includes(from);
  if (!isMember) commands.push(reject('foreignMember', { from }));
  return isMember;
}
