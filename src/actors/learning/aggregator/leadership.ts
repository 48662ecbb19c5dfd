import { record } from '../../../authoring/actors/define.ts';
/**
 * What a leader keeps beside its Raft state: which members seem alive, and hence which of them serve workers.
 *
 * The list of serving members shrinks as soon as one is suspected, because its workers wait; it grows again only
 * between two rounds, so that no worker's update is discarded because a member comes back.
 */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { judgeSilence } from '../../../protocols/learning/learner/silence.ts';
import { recordHeartbeat, firstPulse } from '../../../protocols/learning/membership/suspicion.ts';
import { publish } from '../../../protocols/learning/round-commit/committee.ts';
import { partsNow } from '../../../protocols/learning/work-sharing/rules.ts';
import { mapRows, rosterOf, rowOf, withRow, type Roster } from '../roster.ts';
import {
  adopt,
  leads,
  patch,
  type AggregatorContext,
  type BypassedMember,
  type Draft,
  type OfferedPart,
  type WatchedMember,
} from './context.ts';

/**
 * Initializes a new leader: all members serve except the previous leader, whose silence caused the election. If that
 * one is alive, its next reply shows it, and it serves from the next round on.
 */
export function beginLeading(draft: Draft): void {
  const { agreement, committee, ledBy: silent } = draft.context;
  const { self, members } = agreement;
  const watched = members
    .filter((node) => node !== self)
    .map((node): WatchedMember => ({
      node,
      pulse: firstPulse(draft.nowUs, committee.heartbeatEvery),
      suspected: node === silent,
    }));
  patch(draft, {
    watched: rosterOf(watched),
    parts: rosterOf<OfferedPart>([]),
    requests: 0,
    overdue: false,
    merging: null,
    ledBy: null,
  });
  if (silent !== null) draft.commands.push(record('aggregator-suspected', { aggregator: silent }));
  publishServing(draft);
}

/** After a change of the members, a leader hands out a removed one's workers. A new one serves from the next round. */
export function followMembers(draft: Draft): void {
  if (!leads(draft.context)) return;
  const { agreement, committee, watched } = draft.context;
  const { self, members, bulletin } = agreement;
  const pulse = firstPulse(draft.nowUs, committee.heartbeatEvery);
  const rows = members
    .filter((node) => node !== self)
    .map((node) => rowOf(watched, node) ?? { node, pulse, suspected: false });
  patch(draft, { watched: rosterOf(rows) });
  if (bulletin.serving.some((node) => node !== self && !members.includes(node))) publishServing(draft);
}

/** Discards the leader's state on stepping down; the next leader collects it again. */
export function endLeading(draft: Draft): void {
  patch(draft, {
    watched: rosterOf<WatchedMember>([]),
    parts: rosterOf<OfferedPart>([]),
    merging: null,
    overdue: false,
  });
  if (draft.context.summing !== undefined) patch(draft, { summing: null });
}

/**
 * After a round is committed: returned members serve again, and its parts are dropped. Early parts of the next round
 * are kept.
 */
export function leadOn(draft: Draft): void {
  const { parts, ledger } = draft.context;
  const early = parts.rows.filter(({ round }) => round > ledger.round);
  patch(draft, { parts: rosterOf(early), requests: 0, overdue: false, merging: null });
  republishServing(draft);
}

/** Publishes the list of serving members if it has changed. */
export function republishServing(draft: Draft): void {
  if (servingNow(draft).join(' ') !== draft.context.agreement.bulletin.serving.join(' ')) publishServing(draft);
}

/** After this time a bypassed member is given workers again, since its links may have healed. */
const bypassedForUs: Micros = 600_000_000;

export const bypassedMembers = ({ context: { bypassed = [] }, nowUs }: Draft): readonly BypassedMember[] =>
  bypassed.filter(({ sinceUs }) => nowUs - sinceUs < bypassedForUs);

const isBypassed = (draft: Draft, member: NodeId): boolean =>
  bypassedMembers(draft).some(({ node }) => node === member);

function servingNow(draft: Draft): readonly NodeId[] {
  const { agreement, watched } = draft.context;
  const able = watched.rows.filter(({ node, suspected }) => !suspected && !isBypassed(draft, node));
  return inIdOrder([agreement.self, ...able.map(({ node }) => node)]);
}

/** Sends the current list of serving members to all members. */
function publishServing(draft: Draft): void {
  const { agreement } = draft.context;
  const bulletin = { version: agreement.bulletin.version + 1, serving: servingNow(draft) };
  adopt(draft, publish(agreement, bulletin));
}

/** Treats a member's replies to the leader as its heartbeats: they are as regular as the leader's own. */
export function hearMember(draft: Draft, from: NodeId, kind: string): void {
  const member = leads(draft.context) ? rowOf(draft.context.watched, from) : undefined;
  if (member === undefined || kind !== 'EntriesAnswered') return;
  if (member.suspected) draft.commands.push(record('aggregator-returned', { aggregator: from }));
  patch(draft, {
    watched: withRow(draft.context.watched, {
      ...member,
      pulse: recordHeartbeat(member.pulse, draft.nowUs),
      suspected: false,
    }),
  });
}

/** Takes silent members off the list, whose workers then go to the others. */
export function watchMembers(draft: Draft): void {
  const { context } = draft;
  if (!leads(context)) return;
  const [watched, silent] = suspectSilent(draft, context.watched, () => true);
  if (silent.length > 0) patch(draft, { watched });
  for (const aggregator of silent) draft.commands.push(record('aggregator-suspected', { aggregator }));
  if (silent.some((node) => context.agreement.bulletin.serving.includes(node))) publishServing(draft);
}

/** Marks the workers or members that have fallen silent, and names them. */
export function suspectSilent<Row extends Pick<WatchedMember, 'node' | 'pulse' | 'suspected'>>(
  { context, nowUs }: Draft,
  roster: Roster<Row>,
  isWatched: (row: Row) => boolean,
): [marked: Roster<Row>, silent: NodeId[]] {
  const { suspectAt, deviationMin: deviationMinUs } = context.options;
  const rule = suspectAt === null ? {} : { suspicion: { suspectAt, deviationMinUs } };
  const isSilent = (row: Row): boolean =>
    !row.suspected && isWatched(row) && judgeSilence(rule, nowUs - row.pulse.heardUs, row.pulse) === 'silent';
  const silent = roster.rows.filter(isSilent).map(({ node }) => node);
  if (silent.length === 0) return [roster, silent];
  return [mapRows(roster, (row) => (isSilent(row) ? { ...row, suspected: true } : row)), silent];
}

/** The term, list version, round and serving members that a part must match to count. */
export const timeOf = ({ agreement, ledger }: AggregatorContext) => ({
  term: agreement.term,
  version: agreement.bulletin.version,
  round: ledger.round + 1,
  serving: agreement.bulletin.serving,
});

/** The parts that count now; one of an earlier draw says nothing of the workers that were added since. */
export const offeredParts = (context: AggregatorContext): readonly OfferedPart[] =>
  partsNow(context.parts.rows, timeOf(context)).filter(({ draw }) => draw === context.ledger.selection?.draw);
