/**
 * How a training among peers ends. The registrar's own peer may be down, slow or left out, so each peer reports its
 * result, and the registrar (see queue.ts) ends the training by those reports.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { chooseResult, learnersIn } from '../../../protocols/learning/queue/rules.ts';
import { resultRecord, type OwnResult, type PlayResult } from '../../../protocols/learning/queue/supervision.ts';
import { declinesOf, reportOwn } from './attendance.ts';
import type { QueuePart, QueueStep } from './step.ts';

/** Once half of the peers have finished, the others get this long. A peer that was down may find no partner left. */
const stragglersUsMax = 60_000_000;

/** The result with which the node's own peer has finished a training, in any incarnation. */
export const ownResultOf = ({ state: { ownResult } }: QueueStep, { id }: TrainingEntry): PlayResult | undefined =>
  ownResult?.id === id ? ownResult.result : undefined;

/** Saves a result before reporting it. Otherwise a restarted peer could train again and replace the reported files. */
export function saveResult(step: QueueStep, { id, number }: TrainingEntry, result: PlayResult): void {
  const ownResult = { id, result };
  step.set({ ownResult });
  step.store(resultRecord, ownResult, ['resultSaved', number]);
}

function reportSavedResult(step: QueueStep, failure: string | null, number: number): void {
  if (failure !== null) step.warnOnce(`cannot store that it has finished training ${number}: ${failure}`);
  if (step.state.turn!.number === number) reportResult(step, step.state.list.trainings[number - 1]!);
}

/** Reports the result of the node's own peer. If that peer has left the training early, the report keeps its reason. */
export function reportResult(step: QueueStep, training: TrainingEntry): void {
  const { number, name } = training;
  const result = ownResultOf(step, training);
  if (result === undefined) return;

  const reason = declinesOf(step, number).find(({ node }) => node === step.state.config.node)?.reason ?? null;
  step.log('info', `has finished training ${number} (${name}), and waits until the registrar ends it`);
  reportOwn(step, { number, reason, result });
}

/** At the registrar: the results that members have reported, in id order. */
export function reportedResults({ state }: QueueStep, { number }: TrainingEntry): Map<NodeId, PlayResult> {
  const reported = learnersIn(state.roster!).flatMap((peer) => {
    const attendee = state.attendees[peer];
    return attendee?.number === number && attendee.result !== undefined ? [[peer, attendee.result] as const] : [];
  });
  return new Map(reported);
}

/** At the registrar: the end of a running training, once that is due. Its `result` is undefined if no peer has one. */
export function awaitPeers(step: QueueStep, training: TrainingEntry): { result: PlayResult | undefined } | undefined {
  const { roster, config, turn } = step.state;
  const results = reportedResults(step, training);
  const unfinished = learnersIn(roster!).filter((peer) => !results.has(peer));
  const decliners = new Set(declinesOf(step, training.number).map(({ node }) => node));
  const awaited = unfinished.filter((peer) => !decliners.has(peer));
  const end = { result: chooseResult(results, config.node) };
  if (results.size > 0 && (awaited.length === 0 || training.state === 'stopping')) return end;

  // Fewer than half of the peers cannot end the training for the others.
  const endAt = results.size < awaited.length ? null : (turn!.endAt ?? step.mono + stragglersUsMax);
  step.set({ turn: { ...turn!, endAt } });
  return endAt !== null && step.isDueElseWake(endAt) ? end : undefined;
}

export const peerResultsPart: QueuePart = {
  restore(step, records) {
    const ownResult = (records[resultRecord] ?? null) as OwnResult | null;
    if (ownResult !== null) step.set({ ownResult });
  },
  callbacks: { resultSaved: reportSavedResult },
};
