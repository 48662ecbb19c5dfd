/**
 * Spreads the list of trainings, and brings each node's report to the registrar (see queue.ts).
 *
 * Every follower polls the registrar, so a site needs only outgoing connections. While the registrar is down, a
 * follower asks the other members. They are only a fallback: none can forge the signed list, but one could omit the
 * unsigned `rosterVersion` beside it, which makes the follower update its roster first (`takeList`).
 */
import * as Schema from 'effect/Schema';
import { compareWith } from '../../../authoring/actors/roster/gossip.ts';
import type { Asker, Callback, StewardReply } from '../../../authoring/actors/roster/step.ts';
import type { DeclinedProposal } from '../../../authoring/protocols/roster/acts.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { currentTrainingOf, mayHaveRun, currentTrainingNumberOf } from '../../../protocols/learning/queue/list.ts';
import type { Inspection } from '../../../protocols/learning/queue/supervision.ts';
import { hearNode, LoadReport } from './attendance.ts';
import { hearSignature } from './catching-up.ts';
import { proposeToList } from './changes.ts';
import { trainingSourcesOf, type QueuePart, type QueueStep } from './step.ts';

/** The answer is a list that the asker lacks, or null. */
const ListQuestion = Schema.Struct({
  version: Schema.Int,
  signature: Schema.String,
  report: Schema.NullOr(LoadReport),
  /** Whether the answer may wait for news. */
  waits: Schema.Boolean,
  /** For whom the asking node's actor waits. Only a poll of the registrar has this field and the next. */
  waiting: Schema.optionalKey(Schema.NullOr(Schema.String)),
  /** Whether the registrar's last answer contradicted the asker's list. */
  disputes: Schema.optionalKey(Schema.Boolean),
});
type ListQuestion = typeof ListQuestion.Type;

const isListQuestion = Schema.is(ListQuestion);
const hasRosterVersion = Schema.is(Schema.Struct({ rosterVersion: Schema.Int }));

export type Polling = {
  /** When the registrar is asked next; null while it is being asked. */
  readonly dueAt: Micros | null;
  readonly failures: number;
  readonly disputes: boolean;
};

export type HeldQuestion = { readonly asker: Asker; readonly question: ListQuestion; readonly until: Micros };

/** A question that `waits` is held for so long, unless the list changes. */
const holdUs = 4_000_000;

function askForList(step: QueueStep, peer: NodeId, fields: Partial<ListQuestion>, callback: Callback): void {
  const { version, signature } = step.state.list;
  step.ask(peer, 'trainings', { version, signature, report: null, waits: false, ...fields }, callback);
}

function advance(step: QueueStep): void {
  answerHeldQuestions(step);
  if (step.isRegistrar) return;

  const { polling, report, isReportNew, config } = step.state;
  if (polling.dueAt !== null && step.isDueElseWake(polling.dueAt)) {
    step.set({ polling: { ...polling, dueAt: null } });
    step.order('queue/inspect', null, ['pollRegistrar']);
  } else if (isReportNew) {
    // The registrar may be holding the last poll. The next one repeats the report.
    step.set({ isReportNew: false });
    askForList(step, config.registrar, { report }, ['ignore']);
  }
}

function pollRegistrar(step: QueueStep, { waiting }: Inspection): void {
  const { config, report, firstUnbegun, polling } = step.state;
  const fields = { report, waiting, waits: firstUnbegun !== null, disputes: polling.disputes };
  step.set({ isReportNew: false });
  askForList(step, config.registrar, fields, ['takeList', ['pollEnded']]);
}

/** Takes the answer to a request for the list. The callback gets the reason why the answer was of no use, or null. */
function takeList(step: QueueStep, { peer, body, failure }: StewardReply, callback: Callback = ['ignore']): void {
  if (failure !== null) return step.callBack(callback, { reason: failure });
  if (body === null) return step.callBack(callback, null);

  // The roster comes first, so that no node begins a training beside a site that was removed before it.
  if (hasRosterVersion(body) && body.rosterVersion > step.state.roster!.version) {
    compareWith(step, peer);
    return step.callBack(callback, { reason: 'rosterBehind' });
  }
  // The roster also reaches the disk first. Otherwise a restart would bring that site back beside the new list.
  if (step.state.saveRosterAt !== null) return step.callBack(callback, { reason: 'rosterUnsaved' });
  proposeToList(step, { kind: 'offer', peer, offered: body }, callback);
}

function scheduleNextPoll(step: QueueStep, problem: Pick<DeclinedProposal, 'reason'> | null): void {
  const { list, polling, firstUnbegun } = step.state;
  if (problem === null) {
    const current = currentTrainingOf(list);
    const unbegun = current !== undefined && mayHaveRun(current) ? current.number + 1 : currentTrainingNumberOf(list);
    return step.set({ polling: { dueAt: 0, failures: 0, disputes: false }, firstUnbegun: firstUnbegun ?? unbegun });
  }

  const { failures } = polling;
  step.set({
    polling: { dueAt: step.retryAt(failures), failures: failures + 1, disputes: problem.reason === 'contradiction' },
  });

  const others = trainingSourcesOf(step).slice(1);
  const other = others[failures % others.length];
  if (other !== undefined && !isAsking(step, other)) askForList(step, other, {}, ['takeList']);
}

const isAsking = ({ state }: QueueStep, peer: NodeId): boolean =>
  state.requests.some(({ asked, callback }) => asked?.peer === peer && callback[0] === 'takeList');

function takeQuestion(step: QueueStep, question: Value, asker: Asker): void {
  if (!isListQuestion(question)) return step.reply(asker, null);

  const { peer } = asker;
  if (step.isRegistrar) {
    hearNode(step, peer, question.report, question.waiting ?? null);
    hearSignature(step, peer, question.signature);
    // A registrar that was restored from a backup learns what it has signed since.
    const knowsMore = question.version > step.state.list.version || question.disputes === true;
    if (knowsMore && !isAsking(step, peer)) askForList(step, peer, { version: 0 }, ['takeList']);
  }

  const until = step.mono + (question.waits ? holdUs : 0);
  step.set({ heldQuestions: [...step.state.heldQuestions, { asker, question, until }] });
}

function answerHeldQuestions(step: QueueStep): void {
  const { list, roster, heldQuestions } = step.state;
  const stillHeld: HeldQuestion[] = [];
  for (const held of heldQuestions) {
    const { version, signature } = held.question;
    const hasNews = list.version > version || (version > 0 && list.version === version && list.signature !== signature);
    if (hasNews) step.replyToMember(held.asker, { ...list, rosterVersion: roster!.version });
    else if (step.isDueElseWake(held.until)) step.replyToMember(held.asker, null);
    else stillHeld.push(held);
  }
  step.set({ heldQuestions: stillHeld });
}

/** A follower that waits after a failure asks at once when the registrar is back. */
function pollIfReconnected(step: QueueStep, peer: NodeId, isUp: boolean): void {
  const { polling, config } = step.state;
  if (isUp && peer === config.registrar && polling.dueAt !== null) step.set({ polling: { ...polling, dueAt: 0 } });
}

export const listGossipPart: QueuePart = {
  questions: { trainings: takeQuestion },
  callbacks: { pollRegistrar, takeList, pollEnded: scheduleNextPoll },
  linkChanged: pollIfReconnected,
  advance,
};
