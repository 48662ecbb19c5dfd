/**
 * Tracks which nodes are ready for a training, have declined it, or are silent.
 *
 * Each node reports only to the registrar (see queue.ts), so other nodes do not learn its reason for declining.
 */
import * as Schema from 'effect/Schema';
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import { abridged, printable } from '../../../kernel/text/plain-words.ts';
import type { Micros } from '../../../kernel/time.ts';
import { judgeSilence } from '../../../protocols/learning/learner/silence.ts';
import { reasonLengthMax } from '../../../protocols/learning/queue/list.ts';
import {
  declinesRecord,
  leftOperation,
  PlayResult,
  type Decline,
} from '../../../protocols/learning/queue/supervision.ts';
import { observeOwn, type QueuePart, type QueueStep } from './step.ts';

/** What a node tells the registrar: that it has loaded a training, or its reason for declining the training. */
export const LoadReport = Schema.Struct({
  number: Schema.Int,
  /** The id of the training, because a merge of two lists may give its number to another training. */
  id: Schema.String,
  reason: Schema.NullOr(Schema.String),
  /**
   * How many peers may be absent from the loaded training. Peers report it, because the registrar's own peer may have
   * failed to load the training.
   */
  absentMax: Schema.optionalKey(Schema.Int),
  /** Sent by a peer that has the last model. */
  result: Schema.optionalKey(PlayResult),
});
export type LoadReport = typeof LoadReport.Type;

/** What the registrar has last heard from a node. */
export type Attendee = {
  readonly heardAt: Micros;
  /** The number of the training in the node's latest report. */
  readonly number: number | null;
  /** For whom the node's actor waited at that time. */
  readonly waiting: string | null;
  readonly absentMax?: number;
  readonly result?: PlayResult;
};

/** In microseconds. The limit is fixed, because stewards are also watched between trainings, when no options apply. */
const silenceRule = { silentFrom: 15_000_000 };

/** How many declines are kept; the oldest are dropped first. */
const declinesMax = 2_000;

const shorten = (text: string | null): string | null => text && printable(abridged(text, reasonLengthMax));

/** Keeps only the known fields of a peer's result, because the registrar may sign it. */
function cleanResult({ how, round, reason, files }: PlayResult): PlayResult {
  return {
    how,
    round,
    reason: shorten(reason),
    files: files.map(({ name, sha256, bytes }) => ({ name, sha256, bytes })),
  };
}

/** The time at which a node will count as silent, unless it sends a message first. */
export const silentAt = ({ state }: QueueStep, node: NodeId): Micros =>
  (state.attendees[node]?.heardAt ?? 0) + silenceRule.silentFrom;

/** Whether a node is silent now. */
export const isNodeSilent = ({ state, mono }: QueueStep, node: NodeId): boolean =>
  judgeSilence(silenceRule, mono - (state.attendees[node]?.heardAt ?? 0)) === 'silent';

/** Notes that a node is alive, with its report and for whom its actor waits. */
export function hearNode(
  step: QueueStep,
  node: NodeId,
  receivedReport: LoadReport | null,
  waiting: string | null,
): void {
  const { attendees, list } = step.state;
  // A report counts only if the list has the same training under that number.
  const isAboutListedTraining =
    receivedReport !== null && list.trainings[receivedReport.number - 1]?.id === receivedReport.id;
  const report = isAboutListedTraining ? receivedReport : null;
  const number = report?.number ?? attendees[node]?.number ?? null;
  const { result, absentMax } = report ?? attendees[node] ?? {};
  const peerFields = { ...(result && { result: cleanResult(result) }), ...(absentMax !== undefined && { absentMax }) };
  const attendee = { heardAt: step.mono, number, waiting: shorten(waiting), ...peerFields };
  step.set({ attendees: { ...attendees, [node]: attendee } });
  if (report !== null) saveDecline(step, node, report.number, shorten(report.reason));
}

/** Saves why a node declines a training. A `reason` of null withdraws an earlier decline. */
function saveDecline(step: QueueStep, node: NodeId, number: number, reason: string | null): void {
  const previousDecline = step.state.declines.find((decline) => decline.node === node && decline.number === number);
  if ((previousDecline?.reason ?? null) === reason) return;

  const otherDeclines = step.state.declines.filter((decline) => decline !== previousDecline);
  const declines = (reason === null ? otherDeclines : [...otherDeclines, { number, node, reason }]).slice(-declinesMax);
  step.set({ declines });
  step.store(declinesRecord, declines, ['declinesSaved']);
}

/** Forgets the reports about a number, because a merge of two lists has given that number to another training. */
export function forgetReports(step: QueueStep, number: number): void {
  for (const { node } of declinesOf(step, number)) saveDecline(step, node, number, null);

  const attendees = Object.entries(step.state.attendees).map(([node, attendee]) => [
    node,
    { ...attendee, number: null },
  ]);
  const ownReport = step.state.report?.number === number ? null : step.state.report;
  step.set({ attendees: Object.fromEntries(attendees), report: ownReport });
  hearNode(step, step.state.config.node, ownReport, null);
}

function warnIfDeclinesUnsaved(step: QueueStep, failure: string | null): void {
  if (failure !== null) step.warnOnce(`cannot store why nodes declined trainings: ${failure}`);
}

/** The declines of one training, in the order of the nodes' ids. */
export function declinesOf({ state }: QueueStep, number: number): Decline[] {
  return state.declines.filter((decline) => decline.number === number).sort((a, b) => compareNodeIds(a.node, b.node));
}

type OwnReport = Omit<LoadReport, 'id'>;

/** Makes the report of the steward's own node. */
export function reportOwn(step: QueueStep, { number, reason, ...peerFields }: OwnReport): void {
  const report = { number, reason, id: step.state.list.trainings[number - 1]!.id, ...peerFields };
  if (reason !== null) observeOwn(step, 'queue-declined', { number, reason });
  step.set({ report, isReportNew: true });
  hearNode(step, step.state.config.node, report, null);
}

function reportLeaving(step: QueueStep, report: OwnReport, call: string): void {
  reportOwn(step, report);
  step.answer(call, null);
}

export const attendancePart: QueuePart = {
  restore: (step, records) => step.set({ declines: (records[declinesRecord] ?? []) as readonly Decline[] }),
  operations: { [leftOperation]: reportLeaving },
  callbacks: { declinesSaved: warnIfDeclinesUnsaved },
};
