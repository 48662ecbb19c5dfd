/**
 * How a leader tracks which members are alive, and publishes the list of the members that serve workers.
 *
 * The list shrinks as soon as a member is suspected, because that member's workers are waiting. It grows again only
 * between two rounds, so that no worker's update is discarded because a member comes back.
 */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { judgeSilence } from '../../../protocols/learning/learner/silence.ts';
import { recordHeartbeat, firstPulse } from '../../../protocols/learning/membership/suspicion.ts';
import { publishBulletin } from '../../../protocols/learning/round-commit/committee.ts';
import { partsNow } from '../../../protocols/learning/work-sharing/rules.ts';
import { mapRows, makeNodeTable, rowOf, withRow, type NodeTable } from '../roster.ts';
import { leads, type AggregatorContext, type BypassedMember, type OfferedPart, type WatchedMember } from './context.ts';
import { storeRaftOutcome, type AggregatorStep } from './step.ts';

/**
 * Initializes a new leader: all members serve except the previous leader, whose silence caused the election. If that
 * one is alive, its next reply shows it, and it serves from the next round on.
 */
export function beginLeading(step: AggregatorStep): void {
  const { agreement, committee, lastLeader } = step.state;
  const { self, members } = agreement;
  const watched = members
    .filter((node) => node !== self)
    .map((node): WatchedMember => ({
      node,
      pulse: firstPulse(step.mono, committee.heartbeatEvery),
      suspected: node === lastLeader,
    }));
  step.set({
    watched: makeNodeTable(watched),
    parts: makeNodeTable<OfferedPart>([]),
    partRequests: 0,
    overdue: false,
    merging: null,
    lastLeader: null,
  });
  if (lastLeader !== null) step.observe('aggregator-suspected', { aggregator: lastLeader });
  publishServing(step);
}

/** Follows a change of the committee. A removed member loses its workers at once; a new one serves next round. */
export function followMembers(step: AggregatorStep): void {
  if (!leads(step.state)) return;
  const { agreement, committee, watched } = step.state;
  const { self, members, bulletin } = agreement;
  const pulse = firstPulse(step.mono, committee.heartbeatEvery);
  const rows = members
    .filter((node) => node !== self)
    .map((node) => rowOf(watched, node) ?? { node, pulse, suspected: false });
  step.set({ watched: makeNodeTable(rows) });
  if (bulletin.serving.some((node) => node !== self && !members.includes(node))) publishServing(step);
}

/** Discards the leader's state on stepping down; the next leader collects it again. */
export function endLeading(step: AggregatorStep): void {
  step.set({
    watched: makeNodeTable<WatchedMember>([]),
    parts: makeNodeTable<OfferedPart>([]),
    merging: null,
    overdue: false,
  });
  if (step.state.secureSum !== undefined) step.set({ secureSum: null });
}

/**
 * Drops the parts of the committed round, but not early parts of the next. Members that have returned serve workers
 * again.
 */
export function prepareNextRound(step: AggregatorStep): void {
  const { parts, ledger } = step.state;
  const early = parts.rows.filter(({ round }) => round > ledger.round);
  step.set({ parts: makeNodeTable(early), partRequests: 0, overdue: false, merging: null });
  republishServing(step);
}

/** Publishes the list of serving members if it has changed. */
export function republishServing(step: AggregatorStep): void {
  if (listServingMembers(step).join(' ') !== step.state.agreement.bulletin.serving.join(' ')) publishServing(step);
}

/** After this time a bypassed member is given workers again, since its links may have healed. */
const bypassedForUs: Micros = 600_000_000;

/** The members that get no workers at present, because they could not reach them (bypassing-members.ts). */
export const bypassedMembers = ({ state: { bypassed = [] }, mono }: AggregatorStep): readonly BypassedMember[] =>
  bypassed.filter(({ sinceUs }) => mono - sinceUs < bypassedForUs);

const isBypassed = (step: AggregatorStep, member: NodeId): boolean =>
  bypassedMembers(step).some(({ node }) => node === member);

function listServingMembers(step: AggregatorStep): readonly NodeId[] {
  const { agreement, watched } = step.state;
  const reachable = watched.rows.filter(({ node, suspected }) => !suspected && !isBypassed(step, node));
  return inIdOrder([agreement.self, ...reachable.map(({ node }) => node)]);
}

/** Sends the current list of serving members to all members. */
function publishServing(step: AggregatorStep): void {
  const { agreement } = step.state;
  const bulletin = { version: agreement.bulletin.version + 1, serving: listServingMembers(step) };
  storeRaftOutcome(step, publishBulletin(agreement, bulletin));
}

/** Treats a member's replies to the leader as its heartbeats: they are as regular as the leader's own. */
export function recordMemberHeartbeat(step: AggregatorStep, from: NodeId, kind: string): void {
  const member = leads(step.state) ? rowOf(step.state.watched, from) : undefined;
  if (member === undefined || kind !== 'EntriesAnswered') return;
  if (member.suspected) step.observe('aggregator-returned', { aggregator: from });
  step.set({
    watched: withRow(step.state.watched, {
      ...member,
      pulse: recordHeartbeat(member.pulse, step.mono),
      suspected: false,
    }),
  });
}

/** Takes silent members off the serving list, so that their workers go to the other members. */
export function watchMembers(step: AggregatorStep): void {
  const context = step.state;
  if (!leads(context)) return;
  const { marked: watched, silent } = suspectSilent(step, context.watched);
  if (silent.length > 0) step.set({ watched });
  for (const aggregator of silent) step.observe('aggregator-suspected', { aggregator });
  if (silent.some((node) => context.agreement.bulletin.serving.includes(node))) publishServing(step);
}

/** Returns the failure detector's test, which tells whether a worker or member has been silent for too long. */
export function silenceTestOf({ state, mono }: AggregatorStep): (row: Pick<WatchedMember, 'pulse'>) => boolean {
  const { suspectAt, deviationMin: deviationMinUs } = state.options;
  const rule = suspectAt === null ? {} : { suspicion: { suspectAt, deviationMinUs } };
  return ({ pulse }) => judgeSilence(rule, mono - pulse.heardUs, pulse) === 'silent';
}

/** Returns the table with the nodes that have fallen silent marked as suspected, and a list of those nodes. */
export function suspectSilent<Row extends Pick<WatchedMember, 'node' | 'pulse' | 'suspected'>>(
  step: AggregatorStep,
  table: NodeTable<Row>,
  isWatched: (row: Row) => boolean = () => true,
): { readonly marked: NodeTable<Row>; readonly silent: NodeId[] } {
  const isOverdue = silenceTestOf(step);
  const isSilent = (row: Row): boolean => !row.suspected && isWatched(row) && isOverdue(row);
  const silent = table.rows.filter(isSilent).map(({ node }) => node);
  if (silent.length === 0) return { marked: table, silent };
  return { marked: mapRows(table, (row) => (isSilent(row) ? { ...row, suspected: true } : row)), silent };
}

/** The term, list version, round and serving members that a part must match to count. */
export const currentPartScope = ({ agreement, ledger }: AggregatorContext) => ({
  term: agreement.term,
  version: agreement.bulletin.version,
  round: ledger.round + 1,
  serving: agreement.bulletin.serving,
});

/**
 * The parts that may be merged now. A part of an earlier selection is left out, since it lacks the workers that were
 * selected later.
 */
export const offeredParts = (context: AggregatorContext): readonly OfferedPart[] =>
  partsNow(context.parts.rows, currentPartScope(context)).filter(({ draw }) => draw === context.ledger.selection?.draw);
